package rpc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// Call sends a request and waits for its reply until ctx ends. If ctx has no deadline from WithTimeout of this
// package, the call ends after Config.Timeout. Every error is a *CallError. The caller owns the returned bytes.
func (n *Node) Call(ctx context.Context, to core.Address, class core.Class, method string,
	body []byte) ([]byte, error) {
	return n.call(ctx, to, class, method, payload{bytes: body})
}

// Notify sends a request that gets no response. A nil error does not mean that it was delivered. An error wraps
// the endpoint's *core.SendError.
func (n *Node) Notify(ctx context.Context, to core.Address, class core.Class, method string,
	body []byte) error {
	return n.notify(ctx, to, class, method, payload{bytes: body})
}

func (n *Node) notify(ctx context.Context, to core.Address, class core.Class, method string,
	body payload) error {
	err := n.send(ctx, to, class, &frame{kind: notification, method: method, body: body})
	if err != nil {
		return fmt.Errorf("notify %s: %w", method, err)
	}
	return nil
}

func (n *Node) call(ctx context.Context, to core.Address, class core.Class, method string,
	body payload) (_ []byte, err error) {
	if n.reporter != nil {
		defer func() { n.reporter.ReportError(err) }()
	}
	left, timed := Left(n.env, ctx)
	if !timed {
		left = n.config.Timeout
	}
	c, err := n.begin(to, left)
	if err != nil {
		return nil, &CallError{To: to, Method: method, Definite: true, Cause: err}
	}
	id, deadline := c.id, n.env.Now().Add(left) // c is reused once this call has ended
	f := &frame{id: id, timeout: left, method: method, body: body}
	if after, is := ctx.(*deadlineContext); is && after.preloaded != nil {
		f.referTo(after.preloaded)
	}
	err = n.sendWithin(ctx, left, timed, to, class, f)
	if err != nil {
		n.calls.take(c, true) // true: give up the call, which frees its slot
		definite := errors.Is(err, core.ErrDefinite)
		return nil, &CallError{To: to, Method: method, Definite: definite, Cause: err}
	}
	got, err := n.await(ctx, c, deadline)
	switch {
	case err != nil:
		n.giveUp(deadline, to, class, id)
		return nil, &CallError{To: to, Method: method, Cause: err}
	case got.err != nil:
		return nil, &CallError{To: to, Method: method, Cause: got.err}
	case got.frame.kind == refusal:
		code := got.frame.code
		remote := &RemoteError{Code: code, Detail: got.frame.detail, RetryAfter: min(got.frame.timeout, maxRetryAfter)}
		return nil, &CallError{To: to, Method: method, Definite: code.Definite(), Cause: remote}
	default:
		return got.frame.body.bytes, nil
	}
}

// begin registers a new outstanding call, or returns the reason why the call cannot start. left is its timeout.
func (n *Node) begin(to core.Address, left time.Duration) (*call, error) {
	if left <= 0 {
		return nil, context.DeadlineExceeded // no peer accepts this timeout, and ctx may end slightly later
	}
	c, err := n.calls.begin(to)
	if errors.Is(err, ErrTooManyCalls) {
		n.counters.tooManyCalls.Add(1)
	}
	return c, err
}

// sendWithin sends with a context that ends at the deadline. timed means that ctx already has that deadline.
func (n *Node) sendWithin(ctx context.Context, left time.Duration, timed bool, to core.Address,
	class core.Class, f *frame) error {
	if timed {
		return n.send(ctx, to, class, f)
	}
	p := timedContext{Context: ctx, env: n.env, d: left}
	defer p.end()
	return n.send(&p, to, class, f)
}

// await waits for the outcome of a call. If ctx or the time ends first, it ends the call and returns the reason.
// A response that has arrived takes precedence over both.
func (n *Node) await(ctx context.Context, c *call, deadline core.Instant) (outcome, error) {
	for {
		ended := c.signal.Wait(ctx, deadline.Sub(n.env.Now()))
		if got, done := n.calls.take(c, ended != nil); done {
			return got, nil
		}
		switch {
		case ended == nil:
		case errors.Is(ended, core.ErrElapsed):
			return outcome{}, context.DeadlineExceeded
		default:
			return outcome{}, ended
		}
	}
}

// cancelTimeout is how long a cancellation may wait for a connection; later it is hardly worth sending.
const cancelTimeout = time.Second

// giveUp notifies the callee, best effort, that the caller no longer waits. It sends in a separate task, so that
// the caller returns immediately, and without the caller's context, which has ended. After the deadline no
// message is needed, because the callee has a deadline of its own.
func (n *Node) giveUp(deadline core.Instant, to core.Address, class core.Class, id uint64) {
	if n.env.Now() >= deadline || n.env.Rare("rpc/withholds-cancellations") {
		return
	}
	if n.cancelling.Add(1) > int64(n.config.CallsOut) {
		n.cancelling.Add(-1)
		n.counters.unsent.Add(1)
		return
	}
	n.env.Go("rpc/cancel", func() {
		defer n.cancelling.Add(-1)
		ctx, cancel := n.env.WithTimeout(n.life, cancelTimeout)
		defer cancel()
		if err := n.send(ctx, to, class, &frame{kind: cancellation, id: id}); err != nil {
			n.counters.unsent.Add(1)
		}
	})
}
