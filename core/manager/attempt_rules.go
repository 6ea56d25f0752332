package manager

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// attemptRules checks the invariants and obligations of an attempt in simulated runs. It is nil in production.
type attemptRules struct {
	*rules
	a *attempt
}

// ofAttempt returns the rules of a new attempt.
func (r *rules) ofAttempt(a *attempt) *attemptRules {
	if r == nil {
		return nil
	}
	if x := r.m.workerOf(a); a.origin == allocatedHere {
		if !r.m.synced() { // the manager does not yet know all jobs of its predecessor
			r.Fail("cores are allocated only when all jobs are known", "%v is allocated while %s", a,
				r.describeStanding())
		}
		if a.share.job.ended() {
			r.Fail("an ended job gets no cores", "%v is allocated for %v", a, a.share.job)
		}
		if x == nil || !x.acceptsWork() {
			r.Fail("only a healthy worker gets new load", "%v goes to %v", a, x)
		}
	}
	return &attemptRules{rules: r, a: a}
}

// changed checks a state transition of the attempt, and registers the obligations of the new state. r.calls records the
// manager's calls and responses.
func (r *attemptRules) changed(from attemptState) {
	if r == nil || r.a.state == from {
		return
	}
	a, state, j := r.a, r.a.state, r.a.share.job
	name, stays := a.stream.String(), func() bool { return a.state == state && !j.forgotten() }
	if !from.mayRun() && state.mayRun() {
		r.Fail("an attempt that is over stays so", "%v was %v before", a, from)
	}
	if x := r.m.workerOf(a); x != nil && from.mayRun() && a.end == protocol.EndLeft && x.acceptsWork() {
		r.Fail("a worker that has left an attempt gets no other", "%v was left, but %v accepts work", a, x)
	}
	if a.origin == adopted && from.mayRun() && a.end == protocol.EndLost && !r.m.config.WorkersEnded {
		if until := r.m.leadsSince.Add(r.m.config.giveUp()); r.m.env.Now() < until &&
			!r.calls.Peer(a.shard.Incarnation).Has(duty.Heard) {
			r.Fail("a worker gets its time to find a new manager",
				"%v is given up, but its worker has not called, and may until %v", a, until)
		}
	}
	switch state {
	case stateStarting, stateQueried:
		// A duty.Owed is a call that the named task must make.
		r.calls.Owe(r, duty.Owed{
			Name: "a worker is asked to run its attempt", Task: "run/" + name, Awaited: stays,
			Is:       duty.Where(func(in *protocol.Run) bool { return in.Stream == a.stream }),
			Needless: func() bool { return !a.state.mayRun() || j.forgotten() },
		})
	case stateClosing, stateConfirming:
		r.calls.Owe(r, duty.Owed{
			Name: "the gate is asked to close a lost attempt", Task: "close/" + name, Awaited: stays,
			Is:       duty.Where(func(in *protocol.CloseStream) bool { return in.Stream == a.stream }),
			Needless: j.forgotten,
		})
	case stateFinished:
		r.Owe(core.Obligation{
			Name: "the gate gets the last entries of an attempt, or closes it", Subject: name,
			Done: func() bool { return !stays() || a.applied }, Served: r.watchesWorker,
		})
	case stateAwaitingSuccessor:
		r.Owe(core.Obligation{
			Name: "the remainder of an attempt gets a successor", Subject: name,
			Done: func() bool { return !stays() }, Served: r.seeksSuccessor,
		})
	case stateEnded:
		if from.runs() && !j.forgotten() && a.origin != adoptedEnded {
			r.Fail("only the gate ends an attempt that may run", "%v was %v before", a, from)
		}
	default:
	}
}

// watchesWorker reports whether the manager would notice the loss of the attempt's worker.
func (r *attemptRules) watchesWorker() bool {
	m := r.m
	return m.workerOf(r.a) != nil || slices.Contains(m.awaited, r.a) && r.WakesBy(m.leadsSince.Add(m.config.giveUp()))
}

// seeksSuccessor reports whether a task or a timer will get the attempt a successor. It also checks that the successor
// does not come while the attempt may still run.
func (r *attemptRules) seeksSuccessor() bool {
	m, a := r.m, r.a
	if a.successor.next != nil {
		if m.env.Now() < a.stoppedAt {
			r.Fail("a successor waits until its predecessor has stopped", "%v has a successor, but may run until %v", a,
				a.stoppedAt)
		}
		return r.Runs("next/" + a.stream.String())
	}
	hasWorker := m.synced() && m.members.spare(a.share.edition()) != nil // a worker could run the successor
	return slices.Contains(m.waiting, a) && r.WakesBy(a.successor.endsAt) && (!hasWorker || r.WakesBy(a.stoppedAt))
}

// check verifies the attempt's invariants. It is called before the manager sleeps.
func (r *attemptRules) check() {
	a, j := r.a, r.a.share.job
	// An attempt may also run if the gate's message that opens it (lets it start) has not arrived here: another manager
	// may have got that message. This does not apply once its worker has reported its end.
	mayRun := a.state.mayRun() || a.holdsCores && !a.share.opened && !j.ended()
	if a.holdsCores != mayRun && a.state != stateClosing && a.origin != adoptedEnded {
		r.Fail("an attempt holds cores while it may run", "%v holds cores: %v, expected %v", a, a.holdsCores, mayRun)
	}
	if j.ended() && (a.state <= stateOpened || a.successor != nil && a.successor.next == nil) {
		r.Fail("nothing of an ended job waits to start", "%v belongs to %v", a, j)
	}
	if !a.state.mayRun() {
		return
	}
	x := r.m.workerOf(a)
	if x == nil {
		const name = "the worker of an attempt is a member, or is awaited"
		if !slices.Contains(r.m.awaited, a) {
			r.Fail(name, "%v is not awaited, and expects incarnation %d; found %v",
				a, a.shard.Incarnation, r.m.members.find(a.shard.Worker))
		}
		r.AssertWakesBy(r.m.leadsSince.Add(r.m.config.giveUp()), name, a.shard.Worker)
	}
	if a.state != stateRunning || x == nil {
		return
	}
	if j.ended() {
		r.AssertWakesBy(j.queryAt, "a timer asks how the load of an ended job has ended", j.id)
	}
	if has := r.calls.Attempt(a.stream); has.Has(duty.Accepted) && !j.ended() && a.origin != adoptedEnded {
		deadline := core.Instant(has.Value(duty.HasDeadline))
		if deadline.Add(deadlineTolerance) < j.endsAt() && !r.Runs("extend/"+j.id+"/"+x.name) {
			r.Fail("a worker is sent the newest deadline",
				"%v has the deadline %v, expected %v or a task that extends it", a, deadline, j.endsAt())
		}
		if sent, all := has.Value(duty.HasChanges), len(a.share.planChanges()); sent < int64(all) {
			r.Fail("a worker is sent the newest plan", "%v has %d changes, expected %d", a, sent, all)
		}
		if a.share.givenUp.Load() && !has.Has(duty.GivenUp) {
			r.Fail("a worker is sent that its share is given up", "%v has no request that says so", a)
		}
	}
}

// String describes the attempt for the report of a broken rule.
func (a *attempt) String() string {
	if a == nil {
		return "no attempt"
	}
	origin := [...]string{allocatedHere: "allocated here", adopted: "adopted", adoptedEnded: "adopted after its end"}
	return fmt.Sprintf("attempt %v (%v, %s, on %s)", a.stream, a.state, origin[a.origin], a.shard.Worker)
}

func (s attemptState) String() string {
	return [...]string{
		stateAllocated: "allocated", stateOpened: "opened", stateStarting: "starting", stateRunning: "running",
		stateQueried: "queried", stateFinished: "finished", stateClosing: "closing", stateConfirming: "confirming",
		stateAwaitingSuccessor: "awaiting successor", stateEnded: "ended",
	}[s]
}
