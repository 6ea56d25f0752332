package job

import (
	"iter"
	"slices"

	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/stats"
)

// A job's obligations are derived from its stored state, and not from the effects of its steps. So a gate that restores
// a job inherits all obligations of the previous gate.

// Decision is something that the leading manager of a datacenter has to know.
type Decision struct {
	Datacenter string
	Workflow   string // the workflow whose load is to start; empty for the deadline or the end of the job
	Changes    int    // the number of changes of that workflow's plan
	Extensions uint32 // the number of extensions of the deadline
	GivenUp    bool   // the workflow's load is to stop instead, while the job continues
}

// Decisions yields what the job's managers have to know now.
func (j *Job) Decisions() iter.Seq[Decision] {
	return func(yield func(Decision) bool) {
		// x is a datacenter's share of the workflow w. It is involved if its manager may have allocated cores for it,
		// opened if it has attempts, and whole if all its results have arrived.
		for w, x := range j.shares {
			d := Decision{Datacenter: x.datacenter}
			switch {
			case x.whole || !x.involved || j.stage == Expired:
				continue
			case j.stage == Stopping, j.stage > Stopping && x.isOpened() && x.whyRefused == "":
			case j.stage == Active && x.isOpened() && w.phase != phaseDecided:
				d.Workflow, d.Changes = w.spec.Name, len(x.spec.Plan.Changes)
			case j.stage == Active && x.isOpened():
				d.Workflow, d.GivenUp = w.spec.Name, true
			default:
				continue
			}
			deadline, isExtended := j.DeadlineFor(x.datacenter)
			if !yield(d) || isExtended && d.Workflow != "" && !d.GivenUp && !yield(deadline) {
				return
			}
		}
	}
}

// HasDecision reports whether a manager still has to know a decision.
func (j *Job) HasDecision(decision Decision) bool {
	for d := range j.Decisions() {
		if d == decision {
			return true
		}
	}
	return false
}

// DeadlineFor returns the latest extension of the deadline as a decision for a datacenter. ok is false if the deadline
// was never extended.
func (j *Job) DeadlineFor(datacenter string) (d Decision, ok bool) {
	return Decision{Datacenter: datacenter, Extensions: j.extended.granted}, j.extended.granted > 0
}

// NeedsStart reports whether a workflow waits for managers to divide its load among their workers.
func (j *Job) NeedsStart() bool {
	return j.stage == Active && !j.mayBeOverdue() && slices.ContainsFunc(j.workflows, func(w workflow) bool {
		return w.phase == phaseStarted && !w.isOpened() && w.has(func(x *share) bool { return x.whyRefused == "" })
	})
}

// CheckRestored checks the invariants of a restored job, before its first step.
func (j *Job) CheckRestored(r *duty.Rules) {
	if j.stage == Stopping && j.ending.until < j.restoredAt.Add(j.config.CancelWait) {
		r.Fail("a restored job waits again for its load to stop", "job %s waits for %v, expected at least %v", j.id,
			j.ending.until.Sub(j.restoredAt), j.config.CancelWait)
	}
	for _, w := range j.all() {
		until := min(j.resultsUntil(), j.restoredAt.Add(j.spec.ResultWait))
		if w.phase == phaseCompleting && j.giveUpAt(w) < until {
			r.Fail("a restored job waits again for its results", "%s/%s waits for %v, expected at least %v", j.id,
				w.spec.Name, j.giveUpAt(w).Sub(j.restoredAt), until.Sub(j.restoredAt))
		}
	}
}

// CheckTick asserts that a Tick has left nothing undone. It returns when the next Tick is due at the latest.
func (j *Job) CheckTick(r *duty.Rules) (due stats.Time) {
	due = accounting.Never
	if j.state.Terminal() != (j.stage >= Ended) {
		r.Fail("the stage of a job follows from its state", "job %s is %v, but its stage is %v", j.id, j.state, j.stage)
	}
	if j.countdown.runs && !j.countsDown() || !j.countdown.runs && j.isRunning() {
		r.Fail("the deadline of a job counts while its load runs", "job %s: the deadline counts: %v, load runs: %v",
			j.id, j.countdown.runs, j.isRunning())
	}
	// A job in the stage Kept has ended, and the ledger must have all of it.
	if j.stage == Kept && !j.isStored() {
		r.Fail("the retention of a job begins when it is stored", "job %s is kept with push %d stored, expected %d",
			j.id, j.now.Stored, j.accounting.Pushes.Last())
	}
	if j.stage == Expired {
		return due
	}
	if j.stage >= Ended && j.recounted {
		r.Fail("late counts revise the result", "job %s is %v, and has counts that its result %d lacks", j.id, j.stage,
			j.revision)
	}
	for _, w := range j.all() {
		if w.phase == phaseDecided && w.queuePosition != 0 {
			r.Fail("a workflow that has ended has no place in the queue", "%s/%s is %v, and has place %d", j.id,
				w.spec.Name, w.state, w.queuePosition)
		}
		if j.stage == Active && w.phase != phaseDecided {
			due = min(due, j.giveUpAt(w), j.expires())
			complete, broken := j.dependencies(w)
			if w.phase == phaseBlocked && (complete || broken != nil) && !j.mayBeOverdue() {
				r.Fail("a workflow waits only for open dependencies",
					"%s/%s waits for %v; all have completed: %v, one has failed: %v", j.id, w.spec.Name, w.spec.After,
					complete, broken != nil)
			}
		}
		for _, x := range w.all() {
			j.checkRulesOf(r, x)
		}
	}
	if j.stage == Active {
		if !j.accounting.ClosesOnTime() {
			r.Fail("a timer closes each window of the statistics",
				"job %s has a window that closes before the time of its next closing", j.id)
		}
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

// checkRulesOf checks the invariants of one share.
func (j *Job) checkRulesOf(r *duty.Rules, x *share) {
	if x.whole {
		return
	}
	if x.whyRefused == "" && j.isComplete(x) {
		r.Fail("a share with all its entries is whole", "%s/%s in %s has its result and all entries of the attempts %v",
			j.id, x.spec.Name, x.datacenter, x.attempts)
	}
	leader := j.now.Managers[x.datacenter].Incarnation
	if j.stage == Active && leader != 0 && x.split != nil && x.whyRefused == "" && x.manager != leader {
		r.Fail("a split belongs to the leading manager", "%s/%s in %s was split by incarnation %d, expected %d",
			j.id, x.spec.Name, x.datacenter, x.manager, leader)
	}
	if j.now.Failure != nil && j.stage >= Stopping && j.keptSince == 0 && x.involved {
		if manager, sent := j.stopSentTo[x.datacenter]; !sent || manager != leader {
			r.Fail("load is stopped even while the ledger fails",
				"job %s in %s: expected a stop for incarnation %d; one was sent: %v, to %d",
				j.id, x.datacenter, leader, sent, manager)
		}
	}
}

// LatestStep returns the Now of the latest step.
func (j *Job) LatestStep() *Now { return &j.now }

func (s Stage) String() string {
	return [...]string{
		Active: "active", Overdue: "overdue", Stopping: "stopping", Ended: "ended", Kept: "kept", Expired: "expired",
	}[s]
}
