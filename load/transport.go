package load

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// timeoutError ends a request of User.HTTP that has used up the workflow's timeout.
type timeoutError struct{}

func (timeoutError) Error() string { return "no response within http.timeout" }
func (timeoutError) Timeout() bool { return true }
func (timeoutError) Unwrap() error { return context.DeadlineExceeded }

// bound is the http.RoundTripper of one iteration. It applies the workflow's settings, counts requests, and cancels
// them when the iteration ends. That includes requests without the iteration's context, as from HTTP.Get.
type bound struct {
	iteration context.Context
	settings  *settings
	headers   []load.Header
	requests  *requests // nil: they are not counted, and have no timeout
}

// RoundTrip implements http.RoundTripper.
func (b *bound) RoundTrip(original *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(withoutConsulting(original.Context()))
	context.AfterFunc(b.iteration, func() { cancel(nil) }) // the iteration's context always ends
	r := original.WithContext(ctx)
	b.settings.addHeaders(r, b.headers)
	if b.requests == nil {
		return b.settings.connections.RoundTrip(r)
	}
	e, left := b.requests.start(r)
	if e == nil { // the request's context has ended, so the transport only closes its body
		return b.settings.connections.RoundTrip(r)
	}
	w := &waiter{bound: b, ctx: ctx, exchange: e, timer: time.AfterFunc(left, func() { cancel(timeoutError{}) })}
	answer, waited, err := b.send(r, e)
	w.timer.Stop()
	err = w.explain(err)
	w.left = b.requests.answered(b.iteration, e, waited, answer, err)
	if err != nil {
		return nil, err
	}
	if _, isUpgraded := answer.Body.(io.Writer); isUpgraded { // another protocol follows
		b.requests.read(b.iteration, e, 0, io.EOF)
		b.requests.limit.restart()
		return answer, nil
	}
	b.requests.keepBody(e, answer)
	w.body, answer.Body = answer.Body, w
	return answer, nil
}

// send sends a request, and returns the phases until the header of its response. Connect includes the lookup and TLS.
// net/http repeats an idempotent request if a reused connection ends without a response. That is counted in e.
func (b *bound) send(r *http.Request, e *exchange) (*http.Response, stats.Phases, error) {
	env := b.requests.env
	began := env.Now()
	var connect atomic.Int64 // negative until there is a connection
	connect.Store(-1)
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		if connect.Load() >= 0 {
			b.requests.resent(e)
		}
		if c.Reused {
			connect.Store(0)
		} else {
			connect.Store(int64(env.Now().Sub(began)))
		}
	}}
	answer, err := b.settings.connections.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	took, connecting := env.Now().Sub(began), time.Duration(connect.Load())
	if connecting < 0 {
		connecting = took
	}
	return answer, stats.Phases{Connect: connecting, FirstByte: took - connecting}, err
}

// waiter is the body of a response. The request's time and its timeout run only while the function waits for the
// target, and not while it thinks with the body still open.
type waiter struct {
	*bound
	ctx      context.Context // of the request
	exchange *exchange
	body     io.ReadCloser
	timer    *time.Timer   // cancels the request
	left     time.Duration // of the timeout
}

// Read implements io.Reader.
func (w *waiter) Read(p []byte) (int, error) {
	began := w.requests.env.Now()
	w.timer.Reset(w.left)
	n, err := w.body.Read(p)
	w.timer.Stop()
	err = w.explain(err)
	w.left = w.requests.read(w.iteration, w.exchange, w.requests.env.Now().Sub(began), err)
	return n, err
}

// Close implements io.Closer.
func (w *waiter) Close() error {
	w.requests.read(w.iteration, w.exchange, 0, io.EOF)
	return w.body.Close()
}

// explain returns a timeoutError in place of the error that the timeout has caused.
func (w *waiter) explain(err error) error {
	if err != nil && !errors.Is(err, io.EOF) && errors.Is(context.Cause(w.ctx), timeoutError{}) {
		return timeoutError{}
	}
	return err
}
