package worker

import (
	"errors"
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
	core.Rules
	w     *Worker
	calls duty.Calls

	// When the latest heartbeat was sent that a leader has acknowledged, and the latest to which it had no gate.
	acknowledged, withoutGate core.Instant
	gateBoot, term            uint64   // of that leader
	refused                   []*lease // the leases that a manager has refused to renew since then, for lack of a gate

	changes map[stats.Stream]int // of the newest plan that was confirmed
}

func newRules(w *Worker) *rules {
	r := &rules{Rules: core.NewRules(w.ctx, w.env, w.wake), w: w, changes: map[stats.Stream]int{}}
	if r.Rules == nil {
		return nil
	}
	r.calls = duty.Calls{Clock: w.env, OnCall: r.calling, OnReturn: r.returned, OnRespond: r.responding}
	w.node.Observe(&r.calls)
	r.BeforeSleep(r.check)
	return r
}

func (r *rules) check() {
	w, engines := r.w, 0
	r.Assert(core.Instant(w.leases.answered.Load()) <= r.acknowledged,
		"leases count from the sending of a heartbeat that the leader has acknowledged")
	for _, a := range w.attempts {
		if !a.hasEnded() {
			engines++
		}
		if a.state == stateRunning {
			r.Assert(a.stream == streamOpen, "no load runs whose entries the gate refuses")
			r.Assert(!w.tombstones.jobHasEnded(a.run.Stream.Job), "no load of an ended job runs")
			r.Assert(!w.leaving.Begun() || r.WakesBy(w.leftAt.Add(w.config.StopWithin/2)),
				"a timer hands over the load of a worker that leaves")
		}
		r.Assert(!errors.Is(a.cause, errNoGate) || a.lease.ended.Load() || a.began <= r.withoutGate,
			"the lack of a gate stops only load that had begun before")
		entries, bound := a.outbox.Fill()
		r.Assert(entries <= bound, "an outbox keeps its bound")
		r.Assert(entries == 0 || w.sending || a.outbox.Sendable(core.Forever), "every batch of an outbox is settled")
	}
	if len(w.attempts) == 0 {
		clear(r.changes)
	}
	r.Assert(len(w.leases.held) == engines, "each engine has one lease")
}

// started is called when an attempt is accepted.
func (r *rules) started(a *attempt) {
	if r == nil {
		return
	}
	w, name := r.w, a.run.Stream.String()
	_, wasForgotten := w.tombstones.find(a.run.Stream)
	r.Assert(w.find(a.run.Stream) == a && !wasForgotten, "an attempt starts once")
	r.Assert(a.began.Sub(core.Instant(a.run.Stamp)) < a.lease.silence,
		"a worker starts nothing that its manager may have given up")
	task := "attempt/" + name
	r.Owe(core.Obligation{
		Name: "the end of an engine is noticed", Subject: name,
		Done: a.hasEnded, Served: func() bool { return r.Runs(task) },
	})
	r.Owe(core.Obligation{
		Name: "measurements are sent until the gate has stored them", Subject: name,
		Done: a.outbox.Done, Served: func() bool { return r.sendsEntries(a) },
	})
}

func (r *rules) sendsEntries(a *attempt) bool {
	w, now := r.w, r.w.env.Now()
	due, _ := a.outbox.ResendAt()
	switch {
	case !slices.Contains(w.attempts, a):
		return false
	case !a.hasEnded():
		return r.WakesBy(now.Add(a.untilCut(now)))
	case a.outbox.Sendable(time.Duration(now)):
		due = 0
	}
	return w.sending || r.WakesBy(max(core.Instant(due), w.nextReport))
}

// isOld reports whether the worker may give up an attempt.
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

func (r *rules) calling(c duty.Call) {
	switch in := c.Request.(type) {
	case *protocol.Ended:
		r.Assert(c.To == r.w.managers.current(), "each retry goes to the present manager")
		r.tellsEnd(in.Stream, in.Rest)
	case *protocol.Refused:
		r.tellsEnd(in.Stream, false)
	case *protocol.WorkerHello, *protocol.WorkerHeartbeat:
		for _, x := range r.refused {
			r.Assert(errors.Is(x.cause(), errNoGate), "a lease that ends for lack of a gate says so")
		}
	}
}

func (r *rules) tellsEnd(stream stats.Stream, remainder bool) {
	if a := r.w.find(stream); a != nil {
		r.Assert(a.hasEnded(), "an end is reported after the engine has ended")
		r.Assert(!remainder || a.outbox.Done(), "a remainder is reported after the gate has all entries")
	}
}

func (r *rules) returned(c duty.Call) {
	reply, is := c.Reply.(*protocol.ManagerReply)
	if is && errors.Is(c.Err, registration.NoGate) {
		r.refused = slices.Clone(r.w.leases.held)
	}
	if !is || c.Err != nil || reply.Unknown || reply.GateBoot == r.gateBoot && reply.Term < r.term {
		return
	}
	r.acknowledged, r.gateBoot, r.term = c.Sent, reply.GateBoot, reply.Term
	r.refused = nil
	if reply.NoGate {
		r.withoutGate = c.Sent
	}
}

// responding checks that a response is true, because the manager does not ask again.
func (r *rules) responding(request, reply wire.Message, err error) {
	if err != nil {
		return
	}
	w := r.w
	hasTime := func(a *attempt, left time.Duration) {
		r.Assert(core.Instant(a.deadline.Load()) >= w.env.Now().Add(left), "a worker keeps a confirmed deadline")
	}
	switch in := request.(type) {
	case *protocol.Stop:
		r.Assert(w.tombstones.jobHasEnded(in.Job), "a worker remembers a confirmed stop")
	case *protocol.Extend:
		for _, a := range w.attempts {
			if a.run.Stream.Job == in.Job {
				hasTime(a, in.Left)
			}
		}
	case *protocol.Run:
		r.Assert(in.Incarnation == w.incarnation, "a worker runs only the attempts of its own process")
		if a := w.find(in.Stream); a != nil {
			hasTime(a, in.Deadline)
			r.changes[in.Stream] = max(r.changes[in.Stream], len(in.Plan.Changes))
			r.Assert(len(*a.changes.offered.Load()) >= r.changes[in.Stream], "a worker keeps a confirmed plan")
		}
		if how := reply.(*protocol.Running); how.Ended {
			r.tellsEnd(in.Stream, how.Rest)
		}
	}
}
