package load

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/stall"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Tally is the Recorder that a worker passes to an engine and drains at the end of every window. It may be used from
// any number of goroutines. The zero value is empty. It must not be copied.
type Tally struct {
	// Now is the clock of the samples. If it is set, the tally decides which requests are measured, and Drain returns
	// them as stats.Tally.Measured. WarmUpEnd is the planned start from which on requests are measured. Neither field
	// may change once something is recorded.
	Now       func() core.Instant
	WarmUpEnd core.Instant
	// Stalls are the periods in which the worker's process did not run, by the clock of the samples.
	Stalls stall.Log

	position atomic.Uint64            // the number of the plan's arrivals that were released or not started
	shards   [8]atomic.Pointer[shard] // nil until used: a shard is large, and few engines need more than one
	examples examples
	pooled   map[string]bool // names of the steps that are counted as stats.OtherSteps
}

// Expect makes the tally count the first stats.MaxSteps steps of a target separately, and the rest together. Without
// it, the steps that happen to end first in a window are counted separately, so the totals of any step may be
// incomplete. It must be called before anything is recorded.
func (t *Tally) Expect(target Target) {
	if target.Iteration == nil || len(target.Iteration.Steps) <= stats.MaxSteps {
		return
	}
	t.pooled = map[string]bool{}
	for i := stats.MaxSteps; i < len(target.Iteration.Steps); i++ {
		t.pooled[target.Mask(target.Iteration.Steps[i].Name)] = true
	}
}

// countedAs returns the name under which a step is counted.
func (t *Tally) countedAs(step string) string {
	if t.pooled[step] {
		return stats.OtherSteps
	}
	return step
}

// shard is a part of a Tally with its own lock, which reduces contention. It is used by one goroutine at a time.
type shard struct {
	mu      sync.Mutex           //simvet:allow leaf lock: nothing waits or yields under it
	tallies [classes]stats.Tally // one for each class of sample: measured, in the warm-up, or without a time
	_       [64]byte             // keeps the locks of two shards on different cache lines
}

// Released implements Recorder.
func (t *Tally) Released(n int) { t.position.Add(uint64(n)) }

// NotStarted implements Recorder.
func (t *Tally) NotStarted(n int) {
	t.position.Add(uint64(n))
	sampleClass := measuredFully
	if t.Now != nil && t.Now() < t.WarmUpEnd {
		sampleClass = inWarmUp
	}
	s := t.lock()
	s.tallies[sampleClass].NotSent(stats.NotStarted, uint64(n))
	s.mu.Unlock()
}

// Done implements Recorder.
func (t *Tally) Done(sample Sample) {
	measured := sample.Measured()
	measured.Stalled = t.Stalls.Overlap(sample.Sent, sample.End)
	s := t.lock()
	to := &s.tallies[t.classOf(&sample)]
	to.Sent(measured)
	if sample.Active > 0 { // the duration of an iteration without its pauses
		to.Active(sample.Active)
	}
	s.mu.Unlock()
	t.keepExample("", &sample)
}

// Step implements StepRecorder.
func (t *Tally) Step(name string, sample Sample) {
	measured := sample.Measured()
	measured.Carried = t.isCarried(&sample)
	s := t.lock()
	s.tallies[t.classOf(&sample)].Step(t.countedAs(name), measured)
	s.mu.Unlock()
	t.keepExample(name, &sample)
}

// Sending implements RequestRecorder.
func (t *Tally) Sending(step string) {
	s := t.lock()
	s.tallies[measuredFully].Started(t.countedAs(step))
	s.mu.Unlock()
}

// maxUsualDelay is the longest send lag that is not taken for a stall of the worker. It equals the default of
// send_lag_p99, the threshold in job files for how late requests may be sent.
const maxUsualDelay = 100 * time.Millisecond

// Request implements RequestRecorder.
func (t *Tally) Request(sample Sample) {
	measured := sample.Measured()
	measured.Stalled = t.Stalls.Overlap(sample.Sent, sample.End)
	// An iteration's send lag is counted only when it ends, which may be much later. So a long lag of its request
	// counts as a stall now.
	if measured.SendLag > maxUsualDelay && measured.Outcome != stats.Interrupted {
		measured.Stalled += measured.SendLag
	}
	s := t.lock()
	s.tallies[t.classOf(&sample)].Request(measured)
	s.mu.Unlock()
	t.keepExample("", &sample)
}

// Active implements RequestRecorder. d is the duration of an iteration without its pauses.
func (t *Tally) Active(d time.Duration) {
	s := t.lock()
	s.tallies[measuredFully].Active(d)
	s.mu.Unlock()
}

// lock locks the first free shard. A single task always gets the first shard, which keeps simulated runs deterministic;
// concurrent goroutines spread over the other shards.
func (t *Tally) lock() *shard {
	last := len(t.shards) - 1
	for i := range last {
		if s := t.shardAt(i); s.mu.TryLock() {
			return s
		}
	}
	s := t.shardAt(last)
	s.mu.Lock()
	return s
}

// shardAt returns a shard, and allocates it if it is new.
func (t *Tally) shardAt(i int) *shard {
	if t.shards[i].Load() == nil {
		t.shards[i].CompareAndSwap(nil, new(shard))
	}
	return t.shards[i].Load()
}

// Drain moves everything recorded since the last Drain to into, and returns the schedule position: the total number
// of the plan's arrivals that were released or not started. All drained counts together account for at most that
// many; the difference is in flight. ok is false if a count of into would exceed 64 bits; then some counts stay in
// t.
func (t *Tally) Drain(into *stats.Tally) (position uint64, ok bool) {
	ok = true
	for i := range t.shards {
		s := t.shards[i].Load()
		if s == nil {
			continue
		}
		s.mu.Lock()
		for c := range classes {
			ok = c.moveTally(&s.tallies[c], into) && ok
		}
		s.mu.Unlock()
	}
	// Read after the counts, because each arrival advances the position before it is counted.
	return t.position.Load(), ok
}
