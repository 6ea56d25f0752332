package load

import (
	"context"
	"io"
	"net/http"
	"sync"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// requests counts what one iteration sends: each request of User.HTTP, and each step that sends none of these, because
// it speaks another protocol. If there is neither, the iteration itself is one request.
//
// A request is recorded when the next one begins, or the iteration ends: a function may find out later that a response
// is wrong, and that is a failure of the request.
type requests struct {
	env      core.Env
	to       load.RequestRecorder
	explains load.ExchangeRecorder // nil if the recorder wants no exchanges

	mu     sync.Mutex // a function may send requests from several goroutines
	open   []*exchange
	sent   int // requests of User.HTTP so far
	counts int // requests that were recorded
	failed bool
	ended  bool // the iteration has ended: what still runs is not counted
}

// exchange is one request of User.HTTP, with the redirects that it follows.
type exchange struct {
	load.Sample
	request  *http.Request // the latest request in the chain of redirects; answer is its response
	answer   *http.Response
	body     *excerpt // of the response; nil if it is not kept
	finished bool     // the response was read
}

// start counts a request that is being sent. It returns the exchange that it belongs to.
func (r *requests) start(request *http.Request) *exchange {
	now := r.env.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent++
	if request.Response != nil { // the request follows a redirect
		for _, e := range r.open {
			if e.answer == request.Response {
				e.Followed++
				e.finished, e.request = false, request
				return e
			}
		}
	}
	r.recordFinished()
	e := &exchange{Sample: load.Sample{Planned: now, Sent: now, Counted: true}, request: request}
	r.open = append(r.open, e)
	if !r.ended {
		r.to.Sending("")
	}
	return e
}

// answered records the header of a response, or why there is none.
func (r *requests) answered(ctx context.Context, e *exchange, answer *http.Response, err error) {
	now := r.env.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	e.End, e.answer = now, answer
	if err != nil {
		judge(ctx, err, &e.Sample)
		e.finished = true
		return
	}
	e.Status, e.Outcome = answer.StatusCode, stats.OK
	if answer.StatusCode >= http.StatusBadRequest {
		e.Outcome = stats.Failed
	}
}

// read records that the body of a response was read, or closed.
func (r *requests) read(e *exchange) {
	now := r.env.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !e.finished {
		e.End, e.finished = now, true
	}
}

// recordFinished records the requests that have ended. Called under the lock.
func (r *requests) recordFinished() {
	rest := r.open[:0]
	for _, e := range r.open {
		if e.finished {
			r.record(r.explain(e))
		} else {
			rest = append(rest, e)
		}
	}
	r.open = rest
}

// record records a request. Called under the lock.
func (r *requests) record(s load.Sample) {
	if r.ended {
		return
	}
	r.counts++
	r.failed = r.failed || s.Outcome != stats.OK
	r.to.Request(s)
}

// soFar returns how many requests of User.HTTP were sent.
func (r *requests) soFar() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sent
}

// step records the end of a step. before is the number of requests that User.HTTP had sent when the step began. A step
// that has sent no such request counts as one request itself.
func (r *requests) step(name string, before int, s load.Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return
	}
	r.to.Step(name, s)
	if r.sent == before {
		r.record(s)
		return
	}
	r.blame(s)
}

// blame gives the latest request the failure s of the function, which has found the response wrong. It does nothing if
// a request has already failed. Called under the lock.
func (r *requests) blame(s load.Sample) {
	for _, e := range r.open {
		r.failed = r.failed || e.finished && e.Outcome != stats.OK
	}
	if last := len(r.open) - 1; s.Outcome != stats.OK && !r.failed && last >= 0 {
		e := &r.open[last].Sample
		e.Outcome, e.Status, e.Cause, e.Err = s.Outcome, 0, s.Cause, s.Err
		r.failed = true
	}
}

// done records the end of an iteration, after the rest of its requests. r may be nil.
func (r *requests) done(to load.Recorder, whole load.Sample) {
	if r != nil {
		r.end(whole)
		whole.Counted = true // the iteration's requests are already counted
	}
	to.Done(whole)
}

func (r *requests) end(whole load.Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.blame(whole)
	for _, e := range r.open {
		if e.End == 0 { // a goroutine of the function still waits for the response
			e.End, e.Outcome, e.Cause = whole.End, stats.Unknown, causeAbandoned
		}
		r.record(r.explain(e))
	}
	if r.counts == 0 || whole.Outcome != stats.OK && whole.Outcome != stats.Interrupted && !r.failed {
		r.record(whole)
	}
	r.ended, r.open = true, nil
}

// bound is an http.RoundTripper that counts requests, and cancels them when their iteration ends. That includes
// requests without the iteration's context, as from HTTP.Get.
type bound struct {
	iteration context.Context
	next      http.RoundTripper
	requests  *requests // nil: they are not counted
}

func (b bound) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(r.Context())
	context.AfterFunc(b.iteration, cancel) // the iteration's context always ends
	if b.requests == nil {
		return b.next.RoundTrip(r.WithContext(ctx))
	}
	e := b.requests.start(r)
	answer, err := b.next.RoundTrip(r.WithContext(ctx))
	if err == nil {
		b.requests.keepBody(e, answer)
		answer.Body = withEnd(answer.Body, func() { b.requests.read(e) })
	}
	b.requests.answered(b.iteration, e, answer, err)
	return answer, err
}

// countedBody is the body of a response. It reports when it was read or closed.
type countedBody struct {
	io.ReadCloser
	ended func()
}

// withEnd wraps a body to call ended when it is read to its end or closed. A writable body, as after a protocol
// upgrade, is returned unwrapped, and ended is called at once.
func withEnd(body io.ReadCloser, ended func()) io.ReadCloser {
	if _, writes := body.(io.Writer); writes {
		ended()
		return body
	}
	return &countedBody{body, ended}
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil {
		b.ended()
	}
	return n, err
}

func (b *countedBody) Close() error {
	b.ended()
	return b.ReadCloser.Close()
}
