package worker

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/internal/registration"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// rules are the invariants and obligations of a worker. They are nil in production.
type rules struct {
	*duty.Rules
	w     *Worker
	calls *duty.Calls
	level levelRules

	attempts []*watched // An attempt stays listed until the worker's first sleep after it has forgotten the attempt.
	refused  []*lease   // leases not renewed for lack of a gate, since the last acknowledged heartbeat
	// The attempts that the latest reply of the manager has cancelled, and those whose cancellation the heartbeat task
	// has passed on, because it makes its next call.
	cancelled, mustStop []*attempt
}

// watched is an attempt with its claims, the facts about it that follow from the messages really sent and received.
type watched struct {
	*attempt
	claims   *duty.Claims
	activity int          // activity count of the claims and the outbox at the last sleep
	quietAt  core.Instant // the time of the worker's first sleep after the latest activity

	untimed map[string]int64 // by step, the requests that have started and have no time yet
}

func newRules(w *Worker) *rules {
	r := &rules{Rules: duty.NewRules(w.ctx, w.env, w.wake), w: w}
	if r.Rules == nil {
		return nil
	}
	r.calls = duty.NewCalls(w.env, r.calling, r.returned, r.responding)
	r.calls.Check(w.ctx, w.env, w.wake, r.beliefs)
	w.node.Observe(observer{r.calls, r})
	r.BeforeSleep(r.check)
	return r
}

// observer passes the worker's messages to its evidence, and the levels of marks to its rules.
type observer struct {
	*duty.Calls
	rules *rules
}

// Receiving is called by package rpc before a handler.
func (o observer) Receiving(request wire.Message) {
	if marks, is := request.(*protocol.Marks); is {
		o.rules.level.received(marks.Level)
	}
	o.Calls.Receiving(request)
}

// beliefs lists what the worker's state assumes about its manager and the gate. The run fails if the messages that were
// really sent and received do not support an assumption: see duty.Evidence.
func (r *rules) beliefs() {
	w, e := r.w, &r.calls.Evidence
	e.BelievesUpTo(&e.Leader, duty.Acknowledged, w.leases.lastAcked.Load())
	e.Believes(&e.Leader, duty.Dismissed, w.dismissed)
	for _, a := range r.attempts {
		job := e.Job(a.run.Stream.Job)
		e.BelievesUpTo(job, duty.Deadline, a.deadline.Load())
		e.BelievesUpTo(a.claims, duty.Changes, int64(len(*a.changes.offered.Load())))
		e.BelievesUpTo(a.claims, duty.HasEntry, int64(a.outbox.LastDurable()))
		e.Believes(a.claims, duty.HasAllEntries, a.stream == streamComplete)
		e.Believes(a.claims, duty.Closed, a.stream.isClosed() && !w.replaced)
		if a.stream != streamOpen {
			continue
		}
		isOrdered := e.HasOrderFor(a.run.Stream.Job) || a.claims.Has(duty.GivenUp)
		e.Believes(job, duty.Stopped, a.state == stateStopping && a.cause == nil && !isOrdered)
		if a.outbox.Done() && !r.isOld(a.attempt) {
			e.BelievesUpTo(a.claims, duty.HasEntry, a.claims.Value(duty.Sent))
		}
	}
	r.attempts = slices.DeleteFunc(r.attempts, func(a *watched) bool { return !slices.Contains(w.attempts, a.attempt) })
	if len(r.attempts) == 0 {
		e.ForgetJobs()
	}
}

// check asserts the invariants of the attempts and leases. It runs whenever the worker is about to sleep.
func (r *rules) check() {
	w, engines := r.w, 0
	r.level.idle(w.commands.Refused.Load())
	// withoutGate is the send time of the latest call for which the manager had no gate.
	withoutGate := core.Instant(r.calls.Leader.Value(duty.WithoutGate))
	for _, a := range w.attempts {
		if !a.hasEnded() {
			engines++
		}
		if a.state == stateRunning {
			if a.stream != streamOpen {
				r.Fail("no load runs whose entries the gate refuses", "%v needs an open stream", a)
			}
			if w.tombstones.jobHasEnded(a.run.Stream.Job) {
				r.Fail("no load of an ended job runs", "%v belongs to a job with a tombstone", a)
			}
			if slices.Contains(r.mustStop, a) {
				r.Fail("a worker obeys the cancellations in a reply", "%v has been cancelled", a)
			}
			if w.leaving.Begun() {
				r.AssertWakesBy(w.shutdownAt.Add(w.config.StopWithin/2),
					"a timer hands over the load of a worker that leaves", a.run.Stream.Job)
			}
		}
		if a.began > withoutGate && !a.lease.ended.Load() && errors.Is(a.cause, errNoGate) {
			r.Fail("the lack of a gate stops only load that had begun before",
				"%v began at %v, but the last call that found no gate was sent at %v", a, a.began, withoutGate)
		}
		entries, bound := a.outbox.Fill()
		if entries > bound {
			r.Fail("an outbox keeps its bound", "%v has %d entries, expected at most %d", a, entries, bound)
		}
		if entries > 0 && !w.sending && !a.outbox.Sendable(core.Forever) {
			r.Fail("every batch of an outbox is settled",
				"%v has %d entries that can never be sent, and no report is under way", a, entries)
		}
	}
	if len(w.leases.held) != engines {
		r.Fail("each engine has one lease", "found %d leases for the %d engines of %v", len(w.leases.held), engines,
			w.attempts)
	}
}

// started is called when an attempt is accepted.
func (r *rules) started(a *attempt) {
	if r == nil {
		return
	}
	w, name := r.w, a.run.Stream.String()
	_, wasForgotten := w.tombstones.find(a.run.Stream)
	if first := w.find(a.run.Stream); first != a || wasForgotten {
		r.Fail("an attempt starts once", "%s starts; an earlier attempt has its name: %v, or has left a tombstone: %v",
			name, first != a, wasForgotten)
	}
	if age := a.began.Sub(core.Instant(a.run.Stamp)); age >= a.lease.silence {
		r.Fail("a worker starts nothing that its manager may have given up",
			"the request for %v is %v old, expected less than %v", a, age, a.lease.silence)
	}
	task, own := "attempt/"+name, &watched{attempt: a, claims: r.calls.Attempt(a.run.Stream), activity: -1}
	r.attempts, own.untimed = append(r.attempts, own), map[string]int64{}
	r.Owe(core.Obligation{
		Name: "the end of an engine is noticed", Subject: name,
		Done: a.hasEnded, Served: func() bool { return r.Runs(task) },
	})
	r.Owe(core.Obligation{
		Name: "measurements are sent until the gate has stored them", Subject: name,
		Done: a.outbox.Done, Served: func() bool { return r.sendsEntries(own) },
	})
}

// sendsEntries reports whether the worker wakes in time to send the entries of an attempt, or to send them again.
func (r *rules) sendsEntries(a *watched) bool {
	w, now := r.w, r.w.env.Now()
	// A mark (acknowledgement) that finds the queue full is dropped. When it is repeated, claims.Activity does not
	// change, but the resend timer restarts. So the progress of the outbox counts as activity, too.
	activity := a.claims.Activity() + int(a.outbox.LastDurable())
	if activity != a.activity || w.sending {
		a.activity, a.quietAt = activity, now
	}
	due := a.quietAt.Add(w.config.Resend)
	switch {
	case !slices.Contains(w.attempts, a.attempt):
		return false
	case !a.hasEnded():
		return r.WakesBy(now.Add(a.untilWindowEnds(now)))
	case a.outbox.Sendable(time.Duration(now)):
		due = 0
	}
	return w.sending || r.WakesBy(max(due, w.nextReport))
}

// isOld reports whether an attempt has ended so long ago that the worker may forget it, even if it is not reported.
func (r *rules) isOld(a *attempt) bool {
	return a.hasEnded() && r.w.env.Now().Sub(a.endedAt) > r.w.config.Retention
}

// finished is called when the engine of an attempt has ended.
func (r *rules) finished(a *attempt) {
	if r == nil {
		return
	}
	r.calls.Owe(r, duty.Owed{
		Name: "the manager is sent the end of an attempt", Task: "attempt/" + a.run.Stream.String() + "/ended",
		Is:       duty.Where(func(in *protocol.Ended) bool { return in.Stream == a.run.Stream }),
		Needless: func() bool { return r.isOld(a) || a.stream.isClosed() },
		Awaited:  func() bool { return a.state != stateReported },
		Early:    func() bool { return a.remainder && !a.outbox.Done() },
	})
	r.Owe(core.Obligation{
		Name: "an attempt that has ended is replaced by a tombstone", Subject: a.run.Stream.String(),
		Done: func() bool {
			_, has := r.w.tombstones.find(a.run.Stream)
			return has
		},
		Served: func() bool {
			return slices.Contains(r.w.attempts, a) && r.WakesBy(a.endedAt.Add(r.w.config.Retention))
		},
	})
}

// closed is called when the gate has closed the stream of an attempt.
func (r *rules) closed(a *attempt) {
	if r == nil {
		return
	}
	r.calls.Owe(r, duty.Owed{
		Name: "the gate gets the counts of a closed attempt", Task: "attempt/" + a.run.Stream.String() + "/refused",
		Is:       duty.Where(func(in *protocol.Refused) bool { return in.Stream == a.run.Stream }),
		Needless: func() bool { return r.isOld(a) },
		Awaited:  func() bool { return a.stream != streamCounted },
		Early:    func() bool { return !a.hasEnded() },
	})
}

// calling checks a call that the worker is about to make.
func (r *rules) calling(c duty.Call) {
	switch in := c.Request.(type) {
	case *protocol.Ended:
		if manager := r.w.managers.current(); c.To != manager {
			r.Fail("each retry goes to the present manager", "the end of %v goes to %v, expected %v", in.Stream, c.To,
				manager)
		}
		r.tellsEnd(in.Stream, in.Rest)
	case *protocol.Refused:
		r.tellsEnd(in.Stream, false)
	case *protocol.WorkerHello, *protocol.WorkerHeartbeat:
		r.level.calling()
		r.mustStop = r.cancelled
		for _, x := range r.refused {
			if !errors.Is(x.cause(), errNoGate) {
				r.Fail("a lease that ends for lack of a gate says so", "its cause is %q, expected %q", x.cause(),
					errNoGate)
			}
		}
	}
}

// tellsEnd checks a message that reports the end of an attempt. remainder says that the message leaves the rest of the
// attempt's plan to a successor.
func (r *rules) tellsEnd(stream stats.Stream, remainder bool) {
	if a := r.w.find(stream); a != nil {
		if !a.hasEnded() {
			r.Fail("an end is reported after the engine has ended", "%v is reported as ended", a)
		}
		if remainder && !a.outbox.Done() {
			r.Fail("a remainder is reported after the gate has all entries",
				"%v: the gate has stored entries only up to %d", a, a.outbox.LastDurable())
		}
	}
}

// returned notes the response to a heartbeat or a registration.
func (r *rules) returned(c duty.Call) {
	reply, is := c.Reply.(*protocol.ManagerReply)
	if is && c.Err == nil {
		r.level.received(reply.Level)
	}
	switch {
	case is && errors.Is(c.Err, registration.NoGate):
		r.refused = slices.Clone(r.w.leases.held)
	case is && c.Err == nil && r.calls.Leader.Value(duty.Acknowledged) == int64(c.Sent):
		r.refused = nil
		r.cancelled = slices.DeleteFunc(slices.Clone(r.w.attempts), func(a *attempt) bool {
			return !reply.Stops.Stops(a.run.Stream.Job, a.run.Owner)
		})
		r.level.acknowledged(reply.Level, r.w.commands.Refused.Load())
	}
}

// responding asserts that the worker has done what its response confirms, because the manager does not ask again.
func (r *rules) responding(request, reply wire.Message, err error) {
	if err != nil {
		return
	}
	w := r.w
	hasTime := func(a *attempt, left time.Duration) {
		if has, until := core.Instant(a.deadline.Load()), w.env.Now().Add(left); has < until {
			r.Fail("a worker keeps a confirmed deadline", "%v has the deadline %v, expected at least %v", a, has, until)
		}
	}
	switch in := request.(type) {
	case *protocol.Stop:
		if !w.tombstones.jobHasEnded(in.Job) {
			r.Fail("a worker remembers a confirmed stop", "expected a tombstone of job %s, found none", in.Job)
		}
	case *protocol.Extend:
		for _, a := range w.attempts {
			if a.run.Stream.Job == in.Job {
				hasTime(a, in.Left)
			}
		}
	case *protocol.Run:
		if in.Incarnation != w.incarnation {
			r.Fail("a worker runs only the attempts of its own process", "%v is sent to incarnation %d, but this is %d",
				in.Stream, in.Incarnation, w.incarnation)
		}
		if a := w.find(in.Stream); a != nil {
			hasTime(a, in.Deadline)
			confirmed := r.calls.Attempt(in.Stream).Value(duty.Changes)
			if has := len(*a.changes.offered.Load()); int64(has) < confirmed {
				r.Fail("a worker keeps a confirmed plan", "%v has %d changes, expected at least %d", a, has, confirmed)
			}
			if until := core.Instant(a.deadline.Load()); in.GivenUp && a.state == stateRunning && until > w.env.Now() {
				r.Fail("a worker stops the load that is given up", "%v may send until %v", a, until)
			}
		}
		if how := reply.(*protocol.Running); how.Ended {
			r.tellsEnd(in.Stream, how.Rest)
		}
	}
}

// String describes the attempt for the report of a broken rule.
func (a *attempt) String() string {
	states := [...]string{
		stateRunning: "running", stateStopping: "stopping", stateDraining: "draining", stateReporting: "reporting",
		stateReported: "reported",
	}
	streams := [...]string{
		streamOpen: "open", streamComplete: "complete", streamClosed: "closed", streamCounted: "counted",
	}
	return fmt.Sprintf("attempt %v (%s, its stream is %s)", a.run.Stream, states[a.state], streams[a.stream])
}
