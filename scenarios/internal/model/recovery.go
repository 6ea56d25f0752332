package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// episode is a fault of which the script has told the model, until the cluster must have settled after it.
type episode struct {
	from, until time.Duration
	worker      string // that fails; empty for an interruption
	survives    bool   // that worker's process, with all that it has measured
}

// ExpectRecovery promises that the script tells the model of every fault, by Disturb.
func (m *Model) ExpectRecovery() { m.faults.declared, m.faults.aimed = true, true }

// Disturb records that a worker crashes, leaves, or is cut off and survives. Without a worker it records an
// interruption, which retries, the ledger and adoption must hide completely: it may only cost time. The caller calls
// recovered when the fault is over, and the cluster has had its time to settle.
func (m *Model) Disturb(worker string, survives bool) (recovered func()) {
	if !m.faults.aimed {
		return func() {}
	}
	e := &episode{from: m.faults.now(), until: never, worker: worker, survives: survives}
	m.faults.sample()
	m.locked(func() { m.faults.episodes = append(m.faults.episodes, e) })
	return func() {
		m.faults.sample()
		m.locked(func() {
			e.until = m.faults.now()
			m.faults.lacked = m.faults.lacked || !m.faults.isRecovering() && m.faults.lacksNode()
		})
	}
}

// IsRecovering reports whether the cluster may not have recovered from some fault yet.
func (m *Model) IsRecovering() bool { return m.faults.isRecovering() }

func (f *faults) isRecovering() bool {
	return slices.ContainsFunc(f.episodes, func(e *episode) bool { return e.until == never })
}

// disturbed returns for how long episodes lasted between two times.
func (f *faults) disturbed(from, to time.Duration) (sum time.Duration) {
	for _, e := range f.episodes { // in the order in which they began
		sum += max(min(e.until, to)-max(e.from, from), 0)
		from = max(from, e.until)
	}
	return sum
}

// losesNothing reports whether the run had no faults, or only interruptions.
func (f *faults) losesNothing() bool { return f.isCalm() || f.kind == interrupted }

// recovers reports whether the run had only faults of which the model knows when they were overcome.
func (f *faults) recovers() bool {
	return f.kind == interrupted || f.kind == workersFailed
}

// hasFailed reports whether anything has happened to a worker since a time.
func (f *faults) hasFailed(node string, since time.Duration) bool {
	return f.hasCrashed(node, since) ||
		slices.ContainsFunc(f.episodes, func(e *episode) bool { return e.worker == node })
}

// lacksNode reports whether a node has not returned, or only long after its fault.
func (f *faults) lacksNode() bool {
	return f.lacked || slices.ContainsFunc(f.boots, func(b boot) bool { return f.down[b.node] })
}

// hasTime reports whether the limits of a job are so wide that the faults of the run are no reason to reach one.
func (j *job) hasTime() bool {
	end := j.end().value
	if !j.faults.recovers() || end == nil || j.lacksRoom() || !j.waitsForResults() {
		return false
	}
	margin, waited := j.deadline(), end.Waited
	for _, w := range j.spec.Workflows {
		margin -= w.Plan.Duration + w.Target.Timeout
		if j.faults.lacksNode() && end.Waited > reaction && len(j.of(w.Name, "")) == 0 {
			waited = end.Elapsed // It waits for workers to join also while other workflows run.
		}
	}
	return margin > j.faults.timeLost() && waited < j.maxWait(true) && end.Waited < j.maxWait(false)
}

// timeLost returns by how much faults and the cluster may have delayed anything.
func (f *faults) timeLost() time.Duration { return f.now() - f.took(0, f.now()) + 4*reaction }

// waitsForResults reports whether a job has no reason to give up a datacenter before its deadline.
func (j *job) waitsForResults() bool {
	return min(j.resultWait(), j.stuck()) > j.faults.timeLost() && !slices.ContainsFunc(j.attempts, hangs)
}

// mayBeOverdue reports whether a job may have passed, at some time, the deadline that its workers had to know then.
func (j *job) mayBeOverdue(at time.Duration) bool {
	deadline := j.deadline()
	for s := range j.statuses {
		if s.at < at && j.faults.took(s.at, at) > reaction {
			deadline = max(deadline, s.value.Deadline)
		}
	}
	return at-j.faults.before(j.attempts[0].began, reaction)+j.gate.Heartbeat >= deadline
}

// isUndisturbed reports whether no fault can have affected a call.
func (f *faults) isUndisturbed(c *call) bool {
	return f.isCalm() || f.losesNothing() && f.disturbed(c.began-reaction, c.ended) == 0
}

// checkRecovery requires that faults cost a job no more than their time, and what failed workers had not delivered.
func (j *job) checkRecovery() error {
	if !j.faults.recovers() || j.end().value == nil {
		return nil
	}
	err := cmp.Or(j.checkStops(j.end().value), j.checkFollowed())
	if j.faults.losesNothing() {
		err = cmp.Or(err, j.checkWaited(j.end().value))
	}
	if !j.faults.lacksNode() {
		err = cmp.Or(err, j.checkStarts())
	}
	last := j.lastResult()
	if last != nil {
		err = cmp.Or(err, j.checkRanOut(last))
	}
	if err != nil || !j.hasTime() {
		return err
	}
	if last == nil {
		return errors.New("no client has its result")
	}
	return cmp.Or(j.checkEndsSoon(last), j.model.checkAnswered(last), j.checkLeft())
}

// lastResult returns the newest revision of a job's result that a client was told, or nil.
func (j *job) lastResult() (last *protocol.JobResult) {
	for _, r := range j.results() {
		if last == nil || r.value.Revision > last.Revision {
			last = r.value
		}
	}
	return last
}

// checkFollowed requires that a confirmed change reaches every engine that still asks for changes.
func (j *job) checkFollowed() error {
	for _, c := range j.changes {
		for _, made := range c.response.Workflows {
			for _, a := range j.of(made.Workflow, "") {
				if a.asked > c.ended && j.faults.took(c.ended, a.asked) > reaction &&
					!slices.Contains(a.followed, made.Change) {
					return fmt.Errorf("%+v was confirmed at +%v, and %v lacks it at +%v", made, c.ended, a.Stream,
						a.asked)
				}
			}
		}
	}
	return nil
}

// checkEndsSoon requires that a job ends once its load has. The rest of a lost plan may wait for a worker, unless the
// job is cancelled.
func (j *job) checkEndsSoon(last *protocol.JobResult) error {
	var stopped, waited time.Duration
	for _, a := range j.attempts {
		if a.ended != never {
			stopped = max(stopped, a.ended)
		}
	}
	for i := range last.Lost {
		l := &last.Lost[i]
		stopped = max(stopped, j.faults.closedAt(l))
		if l.Next == "" && j.spec.LostWorkers == protocol.LostRedispatch {
			waited = max(waited, j.faults.closedAt(l)+j.workflow(l.Stream.Workflow).Plan.Duration)
		}
	}
	due := max(stopped, waited)
	if last.State == protocol.JobCancelled {
		due = never
		for _, c := range j.cancels {
			if c.err == nil && c.response.Accepted {
				due = min(due, max(stopped, c.ended))
			}
		}
	}
	if ended, _ := j.lifetime(); ended > due && j.faults.took(due, ended) > 2*reaction {
		return fmt.Errorf("it ended %v at +%v, must at +%v", last.State, ended, due)
	}
	return nil
}

// checkRanOut requires that an engine runs to the end of its plan, unless it breaks, its job is ended early or
// reaches its deadline, or the result names it as lost.
func (j *job) checkRanOut(last *protocol.JobResult) error {
	if j.spec.LostWorkers == protocol.LostFail && len(last.Lost) > 0 || !j.waitsForResults() {
		return nil
	}
	for _, a := range j.attempts {
		ranOut := a.ended != never && (a.err == nil || errors.Is(a.err, load.ErrBroken))
		hasRest := !a.Plan.Closed && (len(j.changes) == 0 || a.hasRest())
		if !ranOut && hasRest && j.cancelledBefore(a.ended) == nil && lostAs(last, a.Stream) == nil &&
			!j.mayBeOverdue(a.ended) {
			return a.endedIn.blame(
				fmt.Errorf("%v was stopped (%s), and is not reported as lost", a.Stream, fmt.Sprint(a.err)))
		}
	}
	return nil
}

// hasRest reports whether an attempt has left arrivals of the plan that it followed.
func (a *attempt) hasRest() bool {
	plan := a.Plan
	plan.Changes = a.followed
	return a.ended != never && a.asked > 0 && plan.HasRest(a.ended-a.origin())
}

// checkLeft requires that a worker which leaves runs its load for half of the time that it has for that.
func (j *job) checkLeft() error {
	if len(j.faults.episodes) != 1 || len(j.cancels) > 0 || j.spec.LostWorkers == protocol.LostFail {
		return nil
	}
	e := j.faults.episodes[0]
	for _, a := range j.attempts {
		if a.node == e.worker && !e.survives && errors.Is(a.err, context.Canceled) && a.began < e.from &&
			a.ended < e.from+a.stopWithin/2 {
			return a.endedIn.blame(
				fmt.Errorf("%s was asked to leave at +%v, and stopped %v at +%v", a.node, e.from, a.Stream, a.ended))
		}
	}
	return nil
}

// checkAnswered requires that nothing stays unknown of a worker that was only cut off.
func (m *Model) checkAnswered(last *protocol.JobResult) error {
	if len(m.faults.episodes) == 0 || m.faults.isRecovering() {
		return nil
	}
	for _, l := range last.Lost {
		a := m.running[l.Stream]
		if a != nil && !l.Answered && !slices.ContainsFunc(m.faults.episodes, func(e *episode) bool {
			return e.worker == a.node && !e.survives
		}) {
			return fmt.Errorf("%s is back, and result %d lacks its counts of %v", a.node, last.Revision, l.Stream)
		}
	}
	return nil
}
