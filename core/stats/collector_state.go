package stats

import (
	"errors"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/wire"
)

// collectorState is a Collector as it is stored; Collector explains the fields. The long lists are encoded as separate
// messages.
type collectorState struct {
	now, closedThrough, droppedThrough, oldest, farthest int64

	ended          bool
	total          Counts
	planned        uint64
	outside        [UnwindowedReasons]Counts // the counts that are in no window, by reason
	late           uint64
	lag            Sketch
	results        [Results]uint64
	evicted        uint64
	datacenters    []datacenterState
	groups         []group
	streams, holds []byte // an encoded streamList, and an encoded windowList of the held windows
}

// Fields implements wire.Message.
func (s *collectorState) Fields(c *wire.Coder) {
	c.Int64(1, &s.now)
	c.Int64(2, &s.closedThrough)
	c.Int64(3, &s.droppedThrough)
	c.Int64(4, &s.oldest)
	c.Int64(5, &s.farthest)
	c.Bool(6, &s.ended)
	wire.Nested(c, 7, &s.total)
	c.Uint64(8, &s.planned)
	c.Uint64(9, &s.late)
	wire.Nested(c, 10, &s.lag)
	c.Uint64(11, &s.evicted)
	wire.List(c, 12, &s.datacenters)
	wire.List(c, 13, &s.groups)
	c.Bytes(14, &s.streams)
	c.Bytes(15, &s.holds)
	for i := range s.outside {
		wire.Nested(c, 20+i, &s.outside[i]) // 20 to 39 are reserved for reasons
	}
	for i := range s.results {
		c.Uint64(40+i, &s.results[i])
	}
}

// Fields implements wire.Message.
func (d *datacenterState) Fields(c *wire.Coder) {
	c.String(1, &d.name)
	c.Int64(2, (*int64)(&d.lastMessage))
	c.Bool(3, &d.hinted) // whether the datacenter has reported any window as complete
	c.Int64(4, &d.completeThrough)
	c.Int64(5, (*int64)(&d.silentSince))
	c.Int64(6, (*int64)(&d.catchUp))
}

// Fields implements wire.Message.
func (g *group) Fields(c *wire.Coder) {
	c.String(1, &g.datacenter)
	c.String(2, &g.workflow)
	wire.Nested(c, 3, &g.outside) // the counts that are in no window
	wire.Nested(c, 4, &g.measures)
	wire.List(c, 5, (*[]Cause)(&g.causes))
	wire.List(c, 6, (*[]Step)(&g.steps))
	wire.Optional(c, 7, &g.requests)
	wire.List(c, 8, (*[]Failure)(&g.failures))
}

type streamList struct{ list []stream }

// Fields implements wire.Message.
func (l *streamList) Fields(c *wire.Coder) { wire.List(c, 1, &l.list) }

// Fields implements wire.Message. The stream's group and index are not encoded: restoreStream computes them.
func (s *stream) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &s.id)
	wire.Nested(c, 2, &s.source)
	c.Uint64(3, &s.next)
	wire.Nested(c, 4, &s.cumulative)
	c.Uint64(5, &s.position)
	c.Bool(6, &s.final)
	broken := ""
	if s.broken != nil {
		broken = s.broken.Error()
	}
	c.String(7, &broken)
	s.broken = nil
	if broken != "" {
		s.broken = errors.New(broken)
	}
	c.Int64(8, &s.opened)
	c.Int64(9, &s.ended)
	c.Int64(10, &s.firstWindow)
	c.Int64(11, &s.lastWindow)
	c.Int64(12, &s.lastCounted)
	c.Uint64(13, &s.windowCount)
	c.Uint64(14, &s.merged)
	c.Bool(15, &s.closed)
	c.Uint64(16, &s.due.Arrivals)
	c.Bool(17, &s.due.Uncounted)
	c.Uint64(18, &s.refusals)
	c.Bool(19, &s.hasStatement)
	wire.Nested(c, 20, &s.statement)
}

type windowList struct{ list []window }

// Fields implements wire.Message.
func (l *windowList) Fields(c *wire.Coder) { wire.List(c, 1, &l.list) }

// Fields implements wire.Message.
func (w *window) Fields(c *wire.Coder) {
	c.Int64(1, &w.k)
	wire.Enum(c, 2, &w.revision)
	wire.Enum(c, 3, &w.logged) // the latest revision in the log of pushes
	c.Bool(4, &w.dirty)
	wire.List(c, 5, &w.parts)
}

// Fields implements wire.Message.
func (p *part) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &p.streams)
	wire.Enum(c, 2, &p.entries)
	wire.Enum(c, 3, &p.merged)
	wire.Nested(c, 4, &p.tally)
	wire.Nested(c, 5, &p.taken) // the counts when the window was last taken for a push
}

// State returns the collector's whole state, encoded, for RestoreCollector. Its cost is proportional to the streams
// and the windows that are held.
func (c *Collector) State() []byte {
	s := collectorState{
		now: int64(c.now), closedThrough: c.closedThrough, droppedThrough: c.droppedThrough, oldest: c.oldest,
		farthest: c.maxWindow, ended: c.ended, total: c.total, planned: c.planned, outside: c.outside, late: c.late,
		lag: c.lag, results: c.results, evicted: c.evicted, datacenters: c.datacenters,
	}
	for _, g := range c.groups {
		s.groups = append(s.groups, *g)
	}
	streams := streamList{make([]stream, len(c.ordered))}
	for i, x := range c.ordered {
		streams.list[i] = *x
	}
	windows := windowList{make([]window, len(c.held))}
	for i, h := range c.held {
		windows.list[i] = *h.w
	}
	s.streams, s.holds = wire.Marshal(&streams), wire.Marshal(&windows)
	return wire.Marshal(&s)
}

// RestoreCollector returns the collector of a job as it was when State returned its state. The next call of TakeSlots
// returns the counts of every stream. Errors match ErrInvalid or wire.ErrMalformed.
func RestoreCollector(job string, config Config, state []byte) (*Collector, error) {
	var s collectorState
	var streams streamList
	var windows windowList
	err := errors.Join(wire.UnmarshalStored(state, &s), wire.UnmarshalStored(s.streams, &streams),
		wire.UnmarshalStored(s.holds, &windows))
	if err != nil {
		return nil, fmt.Errorf("collector of job %s: %w", job, err)
	}
	c, err := NewCollector(job, config, Time(s.now))
	if err != nil {
		return nil, err
	}
	c.closedThrough, c.droppedThrough, c.oldest, c.maxWindow = s.closedThrough, s.droppedThrough, s.oldest, s.farthest
	c.ended, c.total, c.planned, c.outside, c.late = s.ended, s.total, s.planned, s.outside, s.late
	c.lag, c.results, c.evicted, c.datacenters = s.lag, s.results, s.evicted, s.datacenters
	for i := range s.groups {
		g := &s.groups[i]
		g.requests = requestsOf(g.requests, g.steps) // an earlier version stored only the steps
		c.groups = append(c.groups, g)
		c.failureBytes += g.failures.sizeInBytes()
	}
	for i := range streams.list {
		c.restoreStream(&streams.list[i])
	}
	for i := range windows.list {
		c.restoreWindow(&windows.list[i])
	}
	if len(c.groups) != len(s.groups) || !slices.IsSortedFunc(c.held, byWindow) {
		return nil, fmt.Errorf("%w: collector of job %s: streams or windows do not fit", ErrInvalid, job)
	}
	return c, nil
}

func (c *Collector) restoreStream(s *stream) {
	s.group, s.at, s.changed = c.groupOf(s.id), len(c.ordered), true
	c.groups[s.group].applied.plus(&s.cumulative)
	c.streams[s.id], c.shards[shard{s.id.Datacenter, s.id.Workflow, s.id.Shard}] = s, s
	c.ordered, c.changed = append(c.ordered, s), append(c.changed, s)
}

func (c *Collector) restoreWindow(w *window) {
	for i := range w.parts {
		t := &w.parts[i].tally
		t.Requests = requestsOf(t.Requests, t.Steps)
	}
	c.held = append(c.held, heldWindow{w.k, w})
	if w.k > c.closedThrough {
		return
	}
	c.firstOpen++
	if w.dirty {
		c.pending = append(c.pending, w)
	}
}
