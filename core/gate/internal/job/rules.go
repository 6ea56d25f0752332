package job

import (
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/stats"
)

// A job's obligations are derived from its stored state, and not from the effects of its steps. So a gate that restores
// a job inherits all obligations of the previous gate.

// Decision is something that the leading manager of a datacenter has to know.
type Decision struct {
	Datacenter string
	Workflow   string // whose share is opened; empty for the deadline or the end of the job
	Changes    int    // of the share's plan
	Extensions uint32 // of the deadline
}

// Decisions returns what the job's managers have to know now.
func (j *Job) Decisions() (all []Decision) {
	for w, x := range j.shares {
		d := Decision{Datacenter: x.datacenter}
		switch {
		case x.whole || !x.involved || j.stage == Expired:
			continue
		case j.stage == Stopping, j.stage > Stopping && x.isOpened() && x.refused == "":
		case j.stage == Active && x.isOpened() && w.phase != phaseDecided:
			d.Workflow, d.Changes = w.spec.Name, len(x.spec.Plan.Changes)
		default:
			continue
		}
		all = append(all, d)
		if deadline, isExtended := j.DeadlineFor(x.datacenter); isExtended && d.Workflow != "" {
			all = append(all, deadline)
		}
	}
	return all
}

// DeadlineFor returns the latest extension of the deadline as a decision for a datacenter. ok is false without one.
func (j *Job) DeadlineFor(datacenter string) (d Decision, ok bool) {
	return Decision{Datacenter: datacenter, Extensions: j.extended.granted}, j.extended.granted > 0
}

// NeedsStart reports whether a workflow waits for its splits.
func (j *Job) NeedsStart() bool {
	return j.stage == Active && !j.mayBeOverdue() && slices.ContainsFunc(j.workflows, func(w workflow) bool {
		return w.phase == phaseStarted && !w.isOpened() && w.has(func(x *share) bool { return x.refused == "" })
	})
}

// CheckRestored asserts what holds before the first step of a job.
func (j *Job) CheckRestored(r core.Rules) {
	r.Assert(j.stage != Stopping || j.ending.until >= j.restoredAt.Add(j.config.CancelWait),
		"a restored job waits again for its load to stop")
	for _, w := range j.all() {
		until := min(j.resultsUntil(), j.restoredAt.Add(j.spec.ResultWait))
		r.Assert(w.phase != phaseCompleting || j.giveUpAt(w) >= until, "a restored job waits again for its results")
	}
}

// CheckTick asserts that a Tick has left nothing undone. It returns when the next one is due at the latest.
func (j *Job) CheckTick(r core.Rules) (due stats.Time) {
	due = accounting.Never
	r.Assert(j.state.Terminal() == (j.stage >= Ended), "the stage of a job follows from its state")
	r.Assert(j.countdown.runs == j.isRunning(), "the deadline of a job counts while its load runs")
	r.Assert(j.stage != Kept || j.isStored(), "the retention of a job begins when it is stored")
	if j.stage == Expired {
		return due
	}
	r.Assert(j.stage < Ended || !j.recounted, "late counts revise the result")
	for _, w := range j.all() {
		r.Assert(w.phase != phaseDecided || w.place == 0, "a workflow that has ended has no place in the queue")
		if j.stage == Active && w.phase != phaseDecided {
			due = min(due, j.giveUpAt(w), j.expires())
			complete, broken := j.dependencies(w)
			r.Assert(w.phase != phaseBlocked || !complete && broken == nil || j.mayBeOverdue(),
				"a workflow waits only for open dependencies")
		}
		for _, x := range w.all() {
			r.Assert(x.whole || x.refused != "" || !j.isComplete(x), "a share with all its entries is whole")
			if leader := j.now.Managers[x.datacenter].Incarnation; j.stage == Active && leader != 0 && x.split != nil {
				r.Assert(x.manager == leader || x.whole || x.refused != "", "a split belongs to the leading manager")
			}
			if j.now.Failure != nil && j.stage >= Stopping && j.keptSince == 0 && x.involved && !x.whole {
				manager, sent := j.stoppedBy[x.datacenter]
				r.Assert(sent && manager == j.now.Managers[x.datacenter].Incarnation,
					"load is stopped even while the ledger fails")
			}
		}
	}
	if j.stage == Active {
		r.Assert(j.accounting.ClosesOnTime(), "a timer closes each window of the statistics")
		if a := j.attendance; a.limit > 0 {
			due = min(due, a.checkedAt.Add(a.limit-a.absent))
		}
	}
	if at, may := j.extendAt(); may && j.stage == Active && at > j.now.Time {
		due = min(due, at)
	}
	if j.stage == Stopping {
		due = min(due, j.ending.until)
	}
	return due
}

// Moment returns the Now of the latest step.
func (j *Job) Moment() *Now { return &j.now }
