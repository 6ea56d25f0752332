package load

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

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
	checks   *checks
	limit    *limit

	mu     sync.Mutex // a function may send requests from several goroutines
	open   []*exchange
	sent   int // requests of User.HTTP so far
	counts int // requests that were recorded
	failed bool
	ended  bool // the iteration has ended: what still runs is not counted

	paused      time.Duration // the time in User.Pause so far
	lastFailure *exchange     // the latest of the recorded requests of User.HTTP that have failed
}

// exchange is one request of User.HTTP, with the redirects that it follows.
type exchange struct {
	load.Sample
	request  *http.Request // the latest request in the chain of redirects; answer is its response
	answer   *http.Response
	body     *excerpt // of the response; nil if it is not kept
	finished bool     // the response was read
	number   int      // the value of requests.sent after its start
}

// start counts a request that is being sent. It returns the exchange that it belongs to, and what is left of the
// timeout. The exchange is nil if the function's own time is over, so that the request is not sent.
func (r *requests) start(request *http.Request) (*exchange, time.Duration) {
	now := r.env.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.limit.hasExpired() && request.Context().Err() != nil {
		return nil, 0
	}
	r.limit.suspend()
	r.sent++
	if request.Response != nil { // the request follows a redirect
		for _, e := range r.open {
			if e.answer == request.Response {
				e.Followed++
				e.finished, e.request, e.body = false, request, nil
				return e, r.wait(e, 0)
			}
		}
	}
	r.recordFinished()
	e := &exchange{Sample: load.Sample{Planned: now, Sent: now, Counted: true}, request: request, number: r.sent}
	r.open = append(r.open, e)
	if !r.ended {
		r.to.Sending("")
	}
	return e, r.limit.timeout
}

// wait adds to the time of a request, and returns what is left of its timeout. Called under the lock.
func (r *requests) wait(e *exchange, d time.Duration) (left time.Duration) {
	e.End = max(e.End, e.Sent).Add(d)
	r.checks.judgeTime(&e.Sample)
	return r.limit.timeout - e.End.Sub(e.Sent)
}

// resent counts that a request is sent again.
func (r *requests) resent(e *exchange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.Resent++
}

// answered records the header of a response, or why there is none, after a wait. It returns what is left of the
// timeout.
func (r *requests) answered(
	ctx context.Context, e *exchange, waited stats.Phases, answer *http.Response, err error,
) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.answer, e.finished = answer, err != nil
	if err != nil {
		e.Status = 0
		judge(ctx, err, &e.Sample)
	} else {
		r.checks.judgeHeader(&e.Sample, answer)
		e.Phases.Transfer++ // A transfer shows that there was a response, also if the function then rejects it.
	}
	e.Phases.Connect, e.Phases.FirstByte = e.Phases.Connect+waited.Connect, e.Phases.FirstByte+waited.FirstByte
	return r.wait(e, waited.Connect+waited.FirstByte)
}

// read records a wait for the body of a response, and returns what is left of the timeout. err is io.EOF if the body
// was read to its end, or closed.
func (r *requests) read(ctx context.Context, e *exchange, waited time.Duration, err error) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.finished {
		return r.limit.timeout
	}
	e.finished, e.Phases.Transfer = err != nil, e.Phases.Transfer+waited
	// A function may cancel a response that it does not need to its end, such as a stream of events.
	isDropped := errors.Is(err, context.Canceled) && ctx.Err() == nil
	if err != nil && !errors.Is(err, io.EOF) && !isDropped && e.Outcome == stats.OK {
		judge(ctx, err, &e.Sample)
	}
	return r.wait(e, waited)
}

// recordFinished records the requests that have ended. Called under the lock.
func (r *requests) recordFinished() {
	rest := r.open[:0]
	for _, e := range r.open {
		if !e.finished {
			rest = append(rest, e)
			continue
		}
		r.record(r.explain(e))
		if e.Outcome != stats.OK && (r.lastFailure == nil || e.number > r.lastFailure.number) {
			r.lastFailure = e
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

// soFar returns how many requests of User.HTTP were sent, and how long the user has paused.
func (r *requests) soFar() (sent int, paused time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sent, r.paused
}

// beginPause keeps a pause of up to d out of the timeout and of response times. Call end when the pause is over.
func (r *requests) beginPause(d time.Duration) (end func()) {
	began := r.env.Now()
	r.limit.extend(d)
	return func() {
		took := r.env.Now().Sub(began)
		r.limit.extend(took - d)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.paused += took
	}
}

// step records the end of a step. before is the number of requests that User.HTTP had sent when the step began. A step
// that has sent no such request counts as one request itself. Any other step fails if one of its requests has.
func (r *requests) step(name string, before int, s load.Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return
	}
	if r.sent == before {
		r.to.Step(name, s)
		r.record(s)
		return
	}
	r.blame(s)
	if e := r.failedSince(before); e != nil && s.Outcome == stats.OK {
		s.Outcome, s.Status, s.Cause, s.Err = e.Outcome, e.Status, e.Cause, e.Err
	}
	r.to.Step(name, s)
}

// failedSince returns a request that has failed, and was sent after a number of others, or nil. Called under the lock.
func (r *requests) failedSince(before int) *exchange {
	for _, e := range r.open {
		if e.number > before && e.Outcome != stats.OK {
			return e
		}
	}
	if e := r.lastFailure; e != nil && e.number > before {
		return e
	}
	return nil
}

// blame gives the latest request the failure s of the function, which has found the response wrong. It does nothing if
// a request has already failed. Called under the lock.
func (r *requests) blame(s load.Sample) {
	for _, e := range r.open {
		r.failed = r.failed || e.Outcome != stats.OK
	}
	// If the load was stopped while the function was thinking, its latest request has still had a good response.
	isWrong := s.Outcome != stats.OK && s.Outcome != stats.Interrupted
	if last := len(r.open) - 1; isWrong && !r.failed && last >= 0 {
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
			if whole.Outcome == stats.Interrupted {
				e.Outcome, e.Cause = whole.Outcome, whole.Cause
			}
		}
		r.record(r.explain(e))
	}
	if r.counts == 0 || whole.Outcome != stats.OK && whole.Outcome != stats.Interrupted && !r.failed {
		whole.End = max(whole.End.Add(-r.paused), whole.Sent)
		r.record(whole)
	}
	r.ended, r.open = true, nil
}
