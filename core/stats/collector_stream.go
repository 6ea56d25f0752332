package stats

import (
	"fmt"
	"math/bits"
)

// stream is the Collector's state of one stream.
type stream struct {
	id     Stream
	source Source
	group  int // index in Collector.groups
	at     int // index in Collector.ordered

	next       uint64 // number of the next entry; no other is accepted
	cumulative Counts // the sum of the counts of the applied entries
	position   uint64 // Entry.Position of the last applied entry
	final      bool   // the stream's final entry was applied
	broken     error  // why an invalid entry has broken the stream; nil if none has

	opened, ended           int64  // the windows in which it was opened and closed, by the job's clock
	firstWindow, lastWindow int64  // the windows of its first and last applied entry, once next > 1
	lastCounted             int64  // the last window that was counted in windowCount
	windowCount             uint64 // the number of windows that contain entries of the stream
	merged                  uint64 // the number of entries that the worker merged into later entries

	closed       bool
	due          Due
	refusals     uint64 // entries refused because it was closed
	hasStatement bool   // the worker has responded to the close, and statement is set
	statement    Counts // the total counts that the worker reported after the close
	changed      bool   // its counts have changed since TakeSlots last returned them
}

// Due is the number of arrivals of a shard's schedule that were due before the worker of its closed attempt had
// certainly stopped. Uncounted is set if the number is not known, as in a closed model (a fixed number of users).
type Due struct {
	Arrivals  uint64
	Uncounted bool
}

// Closing is the state in which a stream was closed, and from which a successor continues.
type Closing struct {
	Stream   Stream
	Source   Source
	Last     uint64 // the last number that was applied; nothing beyond it ever will be
	Applied  Counts
	Position uint64 // position in the schedule, as of the last applied entry
	Final    bool   // its final entry was applied: nothing of the plan is left
}

// Open starts accepting entries of a stream from source. A shard's first attempt is 1; a later attempt may be opened
// only after the previous attempt was closed without a final entry. Opening the same stream again for the same source
// has no effect. Errors match ErrInvalid, ErrStream or ErrEnded.
func (c *Collector) Open(id Stream, source Source, now Time) error {
	c.advance(now)
	if err := id.Validate(); err != nil {
		return err
	}
	if id.Job != c.job {
		return fmt.Errorf("%w: open %v: the job is %s", ErrStream, id, c.job)
	}
	if s := c.streams[id]; s != nil && s.source == source && !s.closed {
		return nil
	}
	if c.ended {
		return fmt.Errorf("open %v: %w", id, ErrEnded)
	}
	key := shard{id.Datacenter, id.Workflow, id.Shard}
	nextAttempt := uint32(1)
	if previous := c.shards[key]; previous != nil {
		if !previous.closed || previous.final {
			return fmt.Errorf("%w: open %v: attempt %d is not closed, or has said all",
				ErrStream, id, previous.id.Attempt)
		}
		nextAttempt = previous.id.Attempt + 1
	}
	if id.Attempt != nextAttempt || len(c.ordered) == MaxStreams {
		return fmt.Errorf("%w: open %v: the next attempt is %d, and a job has at most %d streams",
			ErrStream, id, nextAttempt, MaxStreams)
	}
	s := &stream{
		id: id, source: source, group: c.groupOf(id), at: len(c.ordered),
		next: 1, opened: c.config.Index(c.now),
	}
	c.streams[id], c.shards[key] = s, s
	c.ordered = append(c.ordered, s)
	return nil
}

// Close stops accepting entries of a stream, permanently, after the last applied one. Closing it again has no
// effect and returns the same result. The error matches ErrStream: the stream was never opened.
func (c *Collector) Close(id Stream, due Due, now Time) (Closing, error) {
	c.advance(now)
	s := c.streams[id]
	if s == nil {
		return Closing{}, fmt.Errorf("%w: close %v: it was never opened", ErrStream, id)
	}
	if !s.closed {
		s.closed, s.due, s.ended = true, due, c.config.Index(c.now)
	}
	return Closing{s.id, s.source, s.next - 1, s.cumulative, s.position, s.final}, nil
}

// Answer records a worker's response to a close. What the worker counted beyond the applied entries counts as refused.
// A response with greater counts replaces an earlier response. Errors match ErrStream.
func (c *Collector) Answer(a Statement, source Source) error {
	s := c.streams[a.Stream]
	if s == nil || !s.closed || s.source != source {
		return fmt.Errorf("%w: response of %v for %v: it is not closed, or another's",
			ErrStream, source, a.Stream)
	}
	known := s.cumulative
	if s.hasStatement {
		known = s.statement
	}
	more, ok := a.Cumulative.Sub(known)
	if !ok {
		return fmt.Errorf("%w: response for %v: %v is less than the %v known",
			ErrStream, a.Stream, a.Cumulative, known)
	}
	refused, ok := more.sum()
	planned, carry := bits.Add64(c.planned, refused, 0)
	if !ok || carry != 0 {
		return fmt.Errorf("%w: response for %v: the counts do not fit 64 bits", ErrStream, a.Stream)
	}
	c.planned, s.hasStatement, s.statement = planned, true, a.Cumulative
	return nil
}

// Account returns the accounting of a stream, if it was opened.
func (c *Collector) Account(id Stream) (Account, bool) {
	s := c.streams[id]
	if s == nil {
		return Account{}, false
	}
	return s.account(), true
}

// find returns a stream. Entries arrive grouped by stream, mostly in the same order each time, so it first tries the
// last stream that it found, and then the stream that was opened next.
func (c *Collector) find(id Stream) *stream {
	if c.recent != nil && c.recent.id == id {
		return c.recent
	}
	if c.recent != nil && c.recent.at+1 < len(c.ordered) {
		if next := c.ordered[c.recent.at+1]; next.id == id {
			c.recent = next
			return next
		}
	}
	s := c.streams[id]
	if s != nil {
		c.recent = s
	}
	return s
}

func (c *Collector) groupOf(id Stream) int {
	for i, g := range c.groups {
		if g.datacenter == id.Datacenter && g.workflow == id.Workflow {
			return i
		}
	}
	c.groups = append(c.groups, &group{datacenter: id.Datacenter, workflow: id.Workflow})
	return len(c.groups) - 1
}
