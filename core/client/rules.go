package client

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/wire"
)

// rules are the invariants and obligations of a client. They are nil in production.
type rules struct {
	*duty.Rules
	c *Client

	behind map[*Session]bool // the sessions that have to subscribe again
}

func newRules(c *Client) *rules {
	r := &rules{duty.NewRules(c.ctx, c.env, nil), c, map[*Session]bool{}}
	if r.Rules == nil {
		return nil
	}
	c.node.Observe(duty.NewCalls(c.env, r.calling, r.returned, r.responding))
	return r
}

// calling is called before the client sends a request. It checks that the request goes to the current gate.
func (r *rules) calling(c duty.Call) {
	if gate := r.c.gates.Current(); c.To != gate && !followsTransfer(c.Request) {
		r.Fail("each retry goes to the present gate", "%T goes to %v, expected %v", c.Request, c.To, gate)
	}
	if in, is := c.Request.(*protocol.Subscribe); is {
		delete(r.behind, r.c.session(in.Job))
	}
}

// followsTransfer reports whether a request is a large submission, whose parts rpc.Node.Preload uploads first. The
// request must go to the gate that received the parts, even if the client has switched gates meanwhile.
func followsTransfer(request wire.Message) bool {
	const maxInline = 16 << 10
	in, is := request.(*protocol.Submit)
	return is && len(wire.Marshal(&in.Spec)) > maxInline
}

// returned is called when a call ends. A Subscribe request tells the gate after which push to continue. If that push is
// later than the last push that the job's session has received, the session would miss some pushes, so returned adds
// the obligation to subscribe again.
func (r *rules) returned(c duty.Call) {
	in, is := c.Request.(*protocol.Subscribe)
	if !is {
		return
	}
	if s := r.c.session(in.Job); s != nil && s.last < in.After && c.Err == nil {
		r.behind[s] = true
		r.Owe(core.Obligation{
			Name: "the gate learns which pushes a session lacks", Subject: s.job,
			Done:   func() bool { return !r.behind[s] || s.closed || s.err != nil },
			Served: func() bool { return s.mustResubscribe },
		})
	}
}

// responding is called when the client replies to a request. It checks that no push is acknowledged before it was
// received.
func (r *rules) responding(request, reply wire.Message, _ error) {
	if taken, is := reply.(*protocol.PushTaken); is {
		const name = "a client acknowledges only the pushes that it has taken"
		job := request.(*protocol.PushBatch).Job
		if s := r.c.session(job); s == nil {
			r.Fail(name, "job %s: push %d is acknowledged without a session", job, taken.Through)
		} else if taken.Through > s.last {
			r.Fail(name, "job %s: push %d is acknowledged, expected at most %d", job, taken.Through, s.last)
		}
	}
}

// opened is called when a new session may receive pushes.
func (r *rules) opened(s *Session) {
	if r == nil {
		return
	}
	task := "session/" + s.job
	r.Owe(core.Obligation{
		Name: "a session follows its job", Subject: s.job,
		Done:   func() bool { return s.closed || s.err != nil },
		Served: func() bool { return r.c.session(s.job) == s && r.Runs(task) },
	})
	r.Owe(core.Obligation{
		Name: "the end of a session wakes whoever waits for it", Subject: s.job,
		Done:   func() bool { return s.ended.IsOpen() || s.closed && s.err == nil },
		Served: func() bool { return s.totals.Final == nil && s.err == nil },
	})
}

// subscribed is called for a new subscription.
func (r *rules) subscribed(sub *Subscription) {
	if r == nil {
		return
	}
	own, q := core.NewRules(r.c.ctx, r.c.env, sub.signal), &sub.queue
	// lives reports whether the subscription's task is still running or waiting, and has not ended.
	lives := func() bool { return own.WakesBy(core.Instant(core.Forever)) }
	own.Owe(core.Obligation{
		Name: "a subscription passes every push to its callbacks, and ends when it is closed", Subject: sub.name,
		Done:   func() bool { return q.closed && len(q.pushes) == 0 && !lives() },
		Served: func() bool { return len(q.pushes) == 0 && !q.closed && lives() },
	})
}
