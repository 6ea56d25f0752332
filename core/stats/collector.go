package stats

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

var (
	// ErrStream matches errors about a stream whose state does not allow it to be opened, closed or given its counts.
	ErrStream = errors.New("not possible for this stream")
	// ErrEnded matches the refusal to open a stream of a job that has ended.
	ErrEnded = errors.New("job has ended")
)

// MaxStreams bounds the streams that a job opens in its lifetime.
const MaxStreams = 1 << 16

// Collector is the owning gate's side of one job: it applies entries, sums them by window, and keeps the job's
// accounting. It exists as long as the job is kept. The caller
//
//  1. calls Open before a shard is dispatched, and Close when its worker is dead, before a successor is
//     opened. Only the gate does either;
//  2. reports datacenters: it calls Heard for each message from one, and Complete when one has sent all
//     entries through window k;
//  3. calls Apply for each entry, and responds with the receipt;
//  4. takes closed windows (when HasPending, or at NextClosing), puts them into the push log (the gate's list of
//     pushes for clients), then calls Logged. It calls Drop from time to time, to forget old windows;
//  5. calls TakeAll and End at the end of the job, in one step.
//
// Every now is a time of the job's own Clock; a time before the last one counts as the last one. A Collector is not
// safe for concurrent use: it belongs to its job's task.
type Collector struct {
	job         string
	config      Config
	streams     map[Stream]*stream
	shards      map[shard]*stream // the newest attempt of each shard
	ordered     []*stream         // in the order of their opening
	recent      *stream           // the last stream that was looked up
	groups      []*group          // in the order of their first opening
	datacenters []datacenterState // ascending by name

	now           Time
	closedThrough int64 // every window up to here is closed, whether it exists or not
	oldest        int64 // a window before this one is too old
	maxWindow     int64 // a window after this one is too far ahead
	ended         bool

	held           []heldWindow // the windows in memory, ascending
	firstOpen      int          // held[firstOpen:] are the open windows
	pending        []*window    // closed, and changed since they were last taken
	droppedThrough int64        // no window up to here can be opened any more

	total        Counts                    // everything applied
	planned      uint64                    // total plus what closed streams' workers counted beyond it; fits in 64 bits
	outside      [UnwindowedReasons]Counts // unwindowed counts, by reason
	late         uint64                    // the number of late entries
	lag          Sketch                    // how late the late entries were
	results      [Results]uint64           // how often Apply has had each Result
	evicted      uint64                    // how often a window was dropped, or not opened, because too many were held
	failureBytes int                       // bytes of the examples of failures in all groups
	changed      []*stream                 // streams whose counts have changed since the last TakeSlots
}

// shard is a stream without its attempt.
type shard struct {
	datacenter string
	workflow   string
	number     uint32
}

// group is the shared state of all streams of one workflow in one datacenter.
type group struct {
	datacenter string
	workflow   string
	applied    Counts    // the sum of its streams
	outside    Counts    // applied, and in no window
	measures   Measures  // measures of entries in no held window: dropped or never in a window
	causes     Causes    // causes of all applied entries
	steps      Steps     // steps of all applied entries
	requests   *Requests // requests of all applied entries: see Tally
	failures   Failures  // examples of failures from all applied entries
}

// datacenterState is a datacenter that reports complete windows.
type datacenterState struct {
	name            string
	lastMessage     Time
	hinted          bool  // Complete was called for it
	completeThrough int64 // the last window that it has reported as complete

	// After a silence of the datacenter or of the gate itself, and under backpressure, the entries since silentSince
	// arrive late, until about the time catchUp.
	silentSince Time
	catchUp     Time
}

// maxSilence bounds the silence that is taken into account.
const maxSilence = time.Minute

// received records a message of the datacenter.
func (d *datacenterState) received(now Time, config Config) {
	if silence := now.Sub(d.lastMessage); silence > config.LiveWithin {
		if d.lastMessage >= d.catchUp {
			d.silentSince = d.lastMessage
		}
		d.catchUp = now.Add(min(max(silence, config.MaximumAge), maxSilence))
	}
	d.lastMessage = now
}

// delayedSince returns the start of the datacenter's current silence, or of a silence from which it is still catching
// up. Entries from then on may still arrive. It looks back at most maxSilence, and returns now if there is no such
// silence.
func (d *datacenterState) delayedSince(now Time, config Config) Time {
	since := now
	if now.Sub(d.lastMessage) > config.LiveWithin {
		since = d.lastMessage
	}
	if since < d.catchUp { // A new silence that begins while catching up continues the earlier silence.
		since = min(since, d.silentSince)
	}
	return max(since, now.Add(-maxSilence))
}

// awaitDelayed records that some entries of the datacenter are delayed, although it is not silent. The time until they
// arrive does not count toward their maximum age.
func (d *datacenterState) awaitDelayed(now Time, config Config) {
	d.silentSince = d.delayedSince(now, config)
	d.catchUp = max(d.catchUp, now.Add(config.MaximumAge))
}

// awaitResend records that entries of a datacenter were lost, which can happen in an outage too short to count as a
// silence.
func (c *Collector) awaitResend(datacenter string) {
	for i := range c.datacenters {
		if d := &c.datacenters[i]; d.name == datacenter {
			d.awaitDelayed(c.now, c.config)
		}
	}
}

// HeldBack records that backpressure keeps workers from sending their entries, which therefore do not age. No
// datacenter need be silent then: if the level changes often, some workers get through and others do not.
func (c *Collector) HeldBack(now Time) {
	c.advance(now)
	for i := range c.datacenters {
		c.datacenters[i].awaitDelayed(c.now, c.config)
	}
}

// NewCollector returns the collector of a job whose clock shows now. Errors match ErrInvalid.
func NewCollector(job string, config Config, now Time) (*Collector, error) {
	if job == "" || len(job) > MaxName {
		return nil, fmt.Errorf("%w: collector: job has %d bytes, must have 1 to %d",
			ErrInvalid, len(job), MaxName)
	}
	if err := config.Validate(); err != nil {
		return nil, err
	}
	c := &Collector{
		job: job, config: config, streams: map[Stream]*stream{}, shards: map[shard]*stream{},
		now: now, closedThrough: math.MinInt64, droppedThrough: math.MinInt64,
	}
	c.updateBounds(now)
	return c, nil
}

// Heard records that a datacenter is alive. While it is, windows close early only once it has reported them as
// complete, so call Heard for every datacenter when load is dispatched to it.
func (c *Collector) Heard(datacenter string, now Time) {
	c.advance(now)
	c.datacenter(datacenter).received(c.now, c.config)
}

// Complete records a datacenter's report that all entries of its streams for windows through k were sent. It
// implies Heard. Such reports can only make a window close earlier.
func (c *Collector) Complete(datacenter string, k int64, now Time) {
	c.advance(now)
	d := c.datacenter(datacenter)
	d.received(c.now, c.config)
	if !d.hinted || k > d.completeThrough {
		d.hinted, d.completeThrough = true, k
	}
	c.closeReported()
}

// Gone removes a datacenter: windows no longer wait for its reports.
func (c *Collector) Gone(datacenter string, now Time) {
	c.advance(now)
	c.datacenters = slices.DeleteFunc(c.datacenters, func(d datacenterState) bool { return d.name == datacenter })
	c.closeReported()
}

func (c *Collector) datacenter(name string) *datacenterState {
	i, found := slices.BinarySearchFunc(c.datacenters, name, func(d datacenterState, name string) int {
		return strings.Compare(d.name, name)
	})
	if !found {
		c.datacenters = slices.Insert(c.datacenters, i, datacenterState{name: name, lastMessage: c.now})
	}
	return &c.datacenters[i]
}

// End marks the job as ended: every window closes, and what is applied later counts in the totals and in
// Unwindowed only. Windows that were not taken can still be taken.
func (c *Collector) End(now Time) {
	c.advance(now)
	c.closeHeld()
	c.ended = true
}

// advance sets the job's time, and closes the windows that are due.
func (c *Collector) advance(now Time) {
	if now > c.now {
		c.now = now
		c.updateBounds(now)
	}
}

// updateBounds computes which windows are too old, too far ahead, or due to close at now.
func (c *Collector) updateBounds(now Time) {
	g := c.config
	since := now
	for i := range c.datacenters {
		since = min(since, c.datacenters[i].delayedSince(now, g))
	}
	// Rounded up: a window that ends exactly at the bound is not too old.
	c.oldest = -g.Index(-since.Add(-g.MaximumAge)) - 1
	c.maxWindow = g.Index(now.Add(g.MaximumAge))
	c.closeThrough(g.Index(now.Add(-g.DriftTolerance-g.ClosingTolerance)) - 1)
}

// closeReported closes the windows that every live datacenter has reported as complete.
func (c *Collector) closeReported() {
	through, any := c.maxWindow, false
	for _, d := range c.datacenters {
		if c.now.Sub(d.lastMessage) > c.config.LiveWithin {
			continue
		}
		if !d.hinted {
			return
		}
		through, any = min(through, d.completeThrough), true
	}
	if any {
		c.closeThrough(through)
	}
}
