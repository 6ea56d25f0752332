package invariant

import (
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// lifeCycleCoverage records the coverage states in the life cycles of jobs, workflows and nodes. A start is a set of
// workflows of one job that wait in the gate's queue, and begin together.
type lifeCycleCoverage struct {
	run     *check.Run
	began   orderedMap[string, bool]   // jobs of which a start has begun
	waiting []fact.StartQueued         // the starts that wait in the queue
	shared  orderedMap[string, uint32] // for each target, the number of jobs that use it
	ran     orderedMap[string, bool]   // jobs that were RUNNING
}

// when records the named coverage state if reached is true.
func (v *lifeCycleCoverage) when(reached bool, name string) {
	if reached {
		v.run.Reached(name)
	}
}

func (v *lifeCycleCoverage) observe(o check.Observation) {
	switch f := o.Event.(type) {
	case fact.CancelTaken:
		v.when(f.Accepted, "a cancel was accepted")
		v.when(!f.Accepted, "a cancel came too late")
		v.when(f.Again, "a cancel came twice")
		v.when(f.Accepted && v.began.find(f.Job) != nil && v.ran.find(f.Job) == nil,
			"a job was cancelled before it ran")
	case fact.StoppedUnsaved:
		v.run.Reached("load was stopped before the ledger had it")
	case fact.WorkflowMoved:
		v.run.Reached("a workflow was " + f.To.String())
		if f.To == protocol.WorkflowRunning {
			*v.ran.get(f.Job) = true
		}
	case fact.Opened:
		v.when(f.Stream.Attempt > 1, "a successor was opened")
		v.when(f.Stream.Attempt > 2, "a successor had a successor")
	case fact.ContextMade: // a completed workflow has provided values to its dependents
		v.when(f.Version > 1, "a dependent was opened")
		v.run.Reached("a context was made")
	case fact.StartQueued:
		v.queued(f)
	case fact.StartBegan:
		*v.began.get(f.Job) = true
		for _, w := range v.waiting {
			v.when(w.Order < f.Order && w.Priority < f.Priority, "a start overtook an earlier one")
			v.when(w.Order < f.Order && w.Owner != f.Owner, "a client had its turn before an earlier job")
		}
	case fact.TargetTaken:
		n := v.shared.get(f.Target)
		*n++
		v.when(f.Shared && *n > 1, "a target was shared")
	case fact.TargetFreed:
		*v.shared.get(f.Target)--
	case fact.Extended:
		v.run.Reached("a deadline was put off")
	case fact.Stuck:
		v.run.Reached("a workflow was stuck")
	case fact.Adopted:
		v.run.Reached("a manager adopted a job")
		v.when(f.Attempts > 0, "a manager adopted attempts")
		v.when(f.Attempts > 0 && f.Ended, "a manager adopted attempts after the end of their job")
	case fact.Leads:
		v.when(f.Term == 0, "a manager stood by")
		// The lower 32 bits of a term number the leading managers. The upper 32 bits count the restarts of a gate with
		// a ledger.
		v.when(uint32(f.Term) > 1, "a manager took over")
	case fact.Restored:
		v.when(!f.State.Terminal(), "a restarted gate continued a job")
		v.when(f.State.Terminal(), "a restarted gate had a result")
	case fact.Displaced: // another process has taken the worker's name
		v.run.Reached("a worker was displaced")
	case fact.Leaving:
		v.when(f.Waits != "", "a node that leaves waited")
		v.when(f.Waits == "", "a node left in order")
	case fact.LoadEnded:
		v.when(f.State == protocol.EndLeft, "a worker that leaves handed its load over")
	}
}

// queued records why a start waits: another job uses its "target", its "place" (a datacenter) is absent or too small,
// it is not its "turn", or there is no "room" because the cores are in use.
func (v *lifeCycleCoverage) queued(f fact.StartQueued) {
	if f.Why == "" {
		return
	}
	reason := f.Why
	if reason == "place" || reason == "target" || reason == "turn" {
		reason = "its " + reason
	}
	v.run.Reached("a start waited for " + reason)
	if f.Why == "turn" {
		v.waiting = append(v.waiting, f)
	}
}
