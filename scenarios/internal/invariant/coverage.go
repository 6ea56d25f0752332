package invariant

import (
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// coverage records the coverage states that follow from noted facts. If a suite never reaches one of them, its
// scenarios did not test what they are meant to test. It also records watermarks: the highest values that quantities
// such as lateness reach in a run. It checks nothing.
type coverage struct {
	run      *check.Run
	audit    *Audit
	failed   string                        // the job whose push failed last
	taken    orderedMap[windowTaker, bool] // whether a push or a flush has taken a window of a job
	terminal orderedMap[string, bool]      // by job: it has ended
	rejected orderedMap[string, bool]      // by job: the level was REJECT since its last periodic push
	suspects orderedMap[string, bool]      // by worker: its manager suspects that it has failed
	open     orderedMap[shareKey, int]     // streams without a final entry
	life     lifeCycleCoverage
	gates    gateCoverage
}

func newCoverage(a *Audit) *coverage {
	r := a.Run
	return &coverage{run: r, audit: a, life: lifeCycleCoverage{run: r}, gates: gateCoverage{run: r}}
}

// windowTaker names a job, and what has taken its windows to send them to clients: "push" or "flush".
type windowTaker struct{ job, taker string }

func shareOf(s stats.Stream) shareKey { return shareKey{s.Job, s.Workflow, s.Datacenter} }

// Name implements check.Invariant.
func (v *coverage) Name() string { return "coverage" }

// End implements check.Invariant.
func (v *coverage) End() error {
	state := v.audit.Model.Coverage()
	v.when(state != "", state)
	return nil
}

// Observe implements check.Invariant.
func (v *coverage) Observe(o check.Observation) error {
	if v.audit.Settling { // The scenario has ended.
		return nil
	}
	v.gates.observe(o)
	switch f := o.Event.(type) {
	case fact.PushFailed:
		v.failed = f.Job
		v.run.Reached("a push failed")
	case fact.PushHeld:
		v.run.Watermark("windows that REJECT held back", int64(f.Windows))
	case fact.PushStarted:
		v.pushStarted(f)
	case fact.WindowTaken:
		*v.taken.get(windowTaker{f.Job, f.Taker}) = true
		v.when(f.Taker == "flush" && v.taken.find(windowTaker{f.Job, "push"}) != nil,
			"push and flush both took windows of a job")
		v.when(f.Revision > 1, "a window was taken again, revised")
	case fact.Level:
		*v.rejected.get(f.Job) = *v.rejected.get(f.Job) || f.To == backpressure.Reject
		v.when(f.To == backpressure.Reject, "the level rose to REJECT")
		v.when(f.From == backpressure.Reject, "the level fell from REJECT")
	case fact.Accepted:
		v.when(f.Known, "a key was known") // a repeated submission: its idempotency key already had a job
	case fact.State:
		*v.terminal.get(f.Job) = f.To.Terminal()
		v.run.Reached("a job was " + f.To.String())
	case fact.Opened:
		*v.open.get(shareOf(f.Stream))++
		v.run.Watermark("attempts of a shard", int64(f.Stream.Attempt))
		v.life.observe(o)
	case fact.Applied:
		v.applied(f)
	case fact.NotApplied:
		v.notApplied(f)
	case fact.Queue:
		v.run.Watermark("refused by a full queue", int64(f.Refused))
	case fact.ResultIn:
		v.resultIn(f)
	case fact.Aggregated:
		v.when(f.Revision > 1, "an aggregate was revised")
	case fact.Ended:
		v.when(f.Revision > 1, "a result was revised")
	case fact.StreamClosed:
		*v.open.get(shareOf(f.Stream))--
		v.run.Reached("a stream was closed")
	case fact.RefusedCounted:
		v.run.Reached("refused load was counted")
	default:
		v.observeOtherNodes(o)
		v.life.observe(o)
	}
	return nil
}

// observeOtherNodes handles the facts that managers, workers and clients note.
func (v *coverage) observeOtherNodes(o check.Observation) {
	switch f := o.Event.(type) {
	case fact.WorkerHealth:
		suspect := v.suspects.get(f.Worker)
		v.when(f.Health == "live" && *suspect, "a suspected worker came back")
		v.when(f.Health == "dead", "a worker was thought dead")
		*suspect = f.Health == "suspected"
	case fact.LoadEnded:
		v.when(f.State == protocol.EndCutOff, "a worker that was cut off stopped by itself")
	case fact.PushIn:
		v.when(f.Known, "a push came twice") // Known: the push is a duplicate
	case fact.CallbackEnded:
		v.when(f.Panicked, "a callback panicked")
	case fact.PushesDropped:
		v.run.Reached("a stuck subscription's pushes were dropped")
	}
}

// when records a coverage state if reached is true.
func (v *coverage) when(reached bool, name string) {
	if reached {
		v.run.Reached(name)
	}
}

func (v *coverage) pushStarted(f fact.PushStarted) {
	if !f.Periodic {
		return
	}
	v.when(v.failed != "" && v.failed != f.Job, "another job was pushed after one had failed")
	v.when(*v.rejected.get(f.Job), "held windows were pushed after REJECT")
	*v.rejected.get(f.Job) = false
}

func (v *coverage) applied(f fact.Applied) {
	if f.Final {
		*v.open.get(shareOf(f.Stream))--
	}
	if f.Lateness > 0 {
		v.run.Watermark("lateness of an entry, ms", f.Lateness.Milliseconds())
	}
	ended := *v.terminal.get(f.Stream.Job)
	v.when(ended, "an entry was applied after the end")
	v.when(f.Late && !ended, "an entry was late")
	v.when(f.Unwindowed && !ended && f.Lateness > 0, "an entry was too old for its window")
	v.when(f.Unwindowed && !ended && f.Lateness == 0, "an entry was too far ahead")
}

func (v *coverage) notApplied(f fact.NotApplied) {
	switch f.Result {
	case stats.Duplicate:
		v.run.Reached("an entry came twice")
	case stats.Gap:
		v.run.Reached("an entry came before its turn")
	case stats.RefusedUnknown:
		v.run.Reached("an entry of an unknown stream was refused")
	case stats.RefusedForeign:
		v.run.Reached("an entry of a foreign worker was refused")
	case stats.RefusedClosed:
		v.run.Reached("an entry came after its stream was closed")
	default:
		v.run.Reached("a malformed entry was refused")
	}
}

func (v *coverage) resultIn(f fact.ResultIn) {
	v.when(*v.terminal.get(f.Job), "a result came after the end")
	open := v.open.get(shareKey{f.Job, f.Workflow, f.Datacenter})
	v.when(*open > 0, "a result came before its last entries")
	switch f.Verdict {
	case "duplicate":
		v.run.Reached("a result was sent twice")
	case "network":
		v.run.Reached("a result was duplicated on its way")
	case "conflict":
		v.run.Reached("two results conflicted")
	}
}
