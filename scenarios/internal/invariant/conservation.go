package invariant

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// conservation checks that every request that was executed is accounted for, and that nothing else is counted.
//
// For each stream, compared with the engine's tap, which records what was really executed: executed = applied + refused
// + lost. Refused is what the worker reports beyond that after the gate has closed the attempt, and must be exact.
// Requests may be lost only if the worker's process died, if the attempt was closed and its worker did not respond, or
// if the worker dropped entries for an allowed reason. In all other cases executed = applied.
//
// For each job: every window that the gate takes for a push is the sum of what was applied to it. The totals of a
// result are what was applied, and equal the newest revisions of the windows + unwindowed. The refused and unknown
// requests in a result bound the true numbers, shard by shard. A client's totals add up to the same.
type conservation struct {
	audit        *Audit
	streams      orderedMap[stats.Stream, streamTotals]
	jobs         orderedMap[string, jobTotals]
	endedStreams orderedMap[string, *streamTotals] // by name: streams whose load has ended
}

func newConservation(a *Audit) *conservation { return &conservation{audit: a} }

// streamTotals is the accounting of a stream, from the facts that the roles noted.
type streamTotals struct {
	stream   stats.Stream
	applied  stats.Counts
	final    bool // the stream's last entry was applied
	broken   bool // an entry was invalid: the gate accepts no more
	closed   bool
	ended    *fact.LoadEnded
	answered *stats.Counts // the counts that the worker reported in response to the close
	dropped  string        // why its worker dropped entries
	released bool          // the worker no longer keeps any entry of the stream
}

// jobTotals is the accounting of a job, from the facts that the roles noted.
type jobTotals struct {
	job              string
	applied          stats.Counts
	unwindowed       stats.Counts
	windows          orderedMap[int64, windowTotals]
	results          []fact.Ended
	sharesWithResult []shareKey // the datacenters' shares whose result has arrived
	forgotten        bool       // the gate has forgotten the job
}

// windowTotals has the counts that were applied to a window, and the counts that were last taken from it.
type windowTotals struct{ applied, taken stats.Counts }

// Name implements check.Invariant.
func (c *conservation) Name() string { return "conservation" }

// Observe implements check.Invariant.
func (c *conservation) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Applied:
		return c.apply(f)
	case fact.NotApplied:
		c.notApplied(f)
	case fact.StreamClosed:
		c.audit.Run.Reached("a stream was closed")
		return c.close(f)
	case fact.RefusedCounted:
		return c.answer(f)
	case fact.LoadEnded:
		return c.end(f)
	case fact.EntriesDropped:
		c.of(f.Stream).dropped = f.Why
		return c.drop(f)
	case fact.Forgotten:
		c.forget(o.Node, f.Job)
	case fact.WindowTaken:
		return c.take(f)
	case fact.ResultIn:
		j := c.job(f.Job)
		j.sharesWithResult = append(j.sharesWithResult, shareKey{f.Job, f.Workflow, f.Datacenter})
	case fact.Ended:
		return c.result(f)
	default:
		return errIgnored
	}
	return nil
}

func (c *conservation) of(s stats.Stream) *streamTotals {
	b := c.streams.get(s)
	b.stream = s
	return b
}

func (c *conservation) job(id string) *jobTotals {
	b := c.jobs.get(id)
	b.job = id
	return b
}

// apply records an entry that the gate counted. The total must not exceed what was executed.
func (c *conservation) apply(f fact.Applied) error {
	s, j := c.of(f.Stream), c.job(f.Stream.Job)
	s.applied, s.final = f.Cumulative, f.Final
	j.applied, _ = j.applied.Add(f.Delta)
	if f.Unwindowed {
		j.unwindowed, _ = j.unwindowed.Add(f.Delta)
	} else {
		w := j.windows.get(f.Window)
		w.applied, _ = w.applied.Add(f.Delta)
	}
	truth := c.audit.Truth.Stream(f.Stream)
	if counted := seenByTap(f.Cumulative); !within(counted, truth.Counts) {
		return fmt.Errorf("entry %d of %v counts (%v), executed was (%v)", f.N, f.Stream, counted, truth.Counts)
	}
	return nil
}

func (c *conservation) notApplied(f fact.NotApplied) {
	if s := c.streams.find(f.Stream); s != nil && f.N > 0 {
		s.broken = s.broken || f.Broken
	}
}

// end records a worker's report that an attempt has ended. It must have counted exactly what was executed.
func (c *conservation) end(f fact.LoadEnded) error {
	s := c.of(f.Stream)
	s.ended = &f
	*c.endedStreams.get(f.Stream.String()) = s
	gone := f.State == protocol.EndCutOff || f.State == protocol.EndLeft
	// A worker that learns of a rate change late counts the arrivals that it has missed as cancelled.
	skipped := c.audit.Model.MayChange(f.Stream.Job)
	if rest := f.Cumulative.NotSent[stats.Cancelled]; gone && rest > 0 && !skipped {
		return fmt.Errorf("%v ended %v and counts %d arrivals as cancelled that its successor could run",
			f.Stream, f.State, rest)
	}
	return c.checkExact(f.Stream, "its worker's final counts are", f.Cumulative)
}

// close records that a stream was closed. If its worker handed the attempt over, the gate must have all of its
// counts, unless the worker dropped entries that nobody accepted for too long.
func (c *conservation) close(f fact.StreamClosed) error {
	s := c.of(f.Stream)
	s.closed = true
	handedOver := f.HandedOver && s.ended != nil && !s.broken
	if handedOver && s.dropped == "" && s.applied != s.ended.Cumulative {
		return fmt.Errorf("%v was handed over with (%v), but only (%v) was applied", f.Stream,
			s.ended.Cumulative, s.applied)
	}
	return nil
}

// answer records a worker's response to the closing of its stream.
func (c *conservation) answer(f fact.RefusedCounted) error {
	s := c.of(f.Stream)
	s.answered = &f.Cumulative
	c.audit.Run.Reached("a closed stream's worker answered")
	if !s.closed {
		return fmt.Errorf("refused requests of %v were counted, but the stream was not closed", f.Stream)
	}
	return c.checkExact(f.Stream, "after its close its worker counted", f.Cumulative)
}

// drop checks a worker's report that it dropped entries. That is allowed when their retention is over, or when
// the gate no longer needs them.
func (c *conservation) drop(f fact.EntriesDropped) error {
	s, j := c.of(f.Stream), c.job(f.Stream.Job)
	c.audit.Run.Reached("a worker dropped entries")
	if f.Expired && s.ended != nil || s.broken || j.forgotten || c.audit.gateLostJobs() {
		return nil
	}
	return fmt.Errorf("%d entries of %v were dropped while the gate still wanted them: %s", f.Count,
		f.Stream, f.Why)
}

// forget records that a worker forgets an attempt, or that a gate forgets a job.
func (c *conservation) forget(node, what string) {
	if node == topo.Gate {
		c.job(what).forgotten = true
		return
	}
	if s := c.endedStreams.find(what); s != nil {
		(*s).released = true
	}
}

// checkExact compares the counts of an attempt that has ended with the truth.
func (c *conservation) checkExact(s stats.Stream, what string, counted stats.Counts) error {
	truth := c.audit.Truth.Stream(s)
	if got := seenByTap(counted); got != truth.Counts {
		return fmt.Errorf("%v: %s (%v), executed was (%v)", s, what, got, truth.Counts)
	}
	if truth.Counts.Sent() != truth.Released {
		return fmt.Errorf("%v ended with %d requests released, of which %d have ended", s, truth.Released,
			truth.Counts.Sent())
	}
	return nil
}

// seenByTap returns the part of the counts that an engine's tap sees. It leaves out the planned arrivals that never
// became due, for example because the job was cancelled, and the traffic, which the reference model adds and checks.
func seenByTap(c stats.Counts) stats.Counts {
	c.BytesSent, c.BytesReceived, c.Connected, c.Reused, c.Followed, c.Resent = 0, 0, 0, 0, 0, 0
	c.NotSent = [stats.Reasons]uint64{stats.NotStarted: c.NotSent[stats.NotStarted]}
	return c
}

// within reports whether no count of a exceeds the same count of b.
func within(a, b stats.Counts) bool {
	_, ok := b.Sub(a)
	return ok
}
