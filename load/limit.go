package load

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
)

// limit is the context that a user's workflow function receives. It applies the workflow's timeout to code that may be
// making a request in a protocol other than HTTP. The timeout starts for the function, and again for each step, and
// stops when that function or step uses User.HTTP or begins a step. Requests of User.HTTP have a timeout of their own,
// and the time between requests and steps is think time.
//
// The timeout begins only when the function first consults the context, by calling Done, Err, Deadline or AfterFunc.
// Until then it could end no call, and would only fail the request that follows a time.Sleep. It then applies to all
// later steps, because they may wait on a channel or a derived context that the function has kept.
//
// An ordinary context with a deadline cannot do this, because its deadline is fixed.
type limit struct {
	context.Context // the context of the iteration

	expiring expiring
	timeout  time.Duration
	timer    *time.Timer

	mu       sync.Mutex
	allowed  time.Duration // for the current part of the function: the timeout, or more during think time
	deadline time.Time     // zero until the function consults the context
}

// expiring is a child of the iteration's context that ends with its limit. Consulting it does not start the timeout.
type expiring struct{ context.Context }

// Err implements context.Context.
func (e expiring) Err() error { return context.Cause(e.Context) }

// newLimit returns the limit of a function that starts. Call its timer's Stop at the end of the iteration.
func newLimit(iteration context.Context, timeout time.Duration) *limit {
	child, expire := context.WithCancelCause(iteration)
	timer := time.AfterFunc(load.MaxDuration, func() { expire(context.DeadlineExceeded) })
	return &limit{Context: iteration, expiring: expiring{child}, timeout: timeout, timer: timer, allowed: timeout}
}

// restart lets the timeout begin again.
func (l *limit) restart() { l.allow(l.timeout) }

// suspend stops the timeout. A function that hangs still ends after the longest pause that a job file allows, plus the
// timeout.
func (l *limit) suspend() { l.allow(load.MaxPause + l.timeout) }

// allow gives the function the time d, counted from now or from when it first consults the context.
func (l *limit) allow(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.allowed = d
	if !l.deadline.IsZero() {
		l.setDeadline(time.Now().Add(d))
	}
}

// extend moves the deadline by d, which may be negative.
func (l *limit) extend(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.deadline.IsZero() {
		l.setDeadline(l.deadline.Add(d))
	}
}

// setDeadline is called under the lock.
func (l *limit) setDeadline(at time.Time) {
	l.deadline = at
	l.timer.Reset(time.Until(at))
}

// consult starts the timeout at its first call, and returns the context that ends with it.
func (l *limit) consult() context.Context {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.deadline.IsZero() {
		l.setDeadline(time.Now().Add(l.allowed))
	}
	return l.expiring.Context
}

// hasExpired reports whether the function has used up its own time.
func (l *limit) hasExpired() bool { return errors.Is(l.expiring.Err(), context.DeadlineExceeded) }

// Deadline implements context.Context. There is no deadline during think time.
func (l *limit) Deadline() (time.Time, bool) {
	l.consult()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.allowed > l.timeout {
		return time.Time{}, false
	}
	return l.deadline, true
}

// Done implements context.Context.
func (l *limit) Done() <-chan struct{} { return l.consult().Done() }

// Err implements context.Context.
func (l *limit) Err() error { return context.Cause(l.consult()) }

// AfterFunc lets package context end derived contexts without a goroutine for each.
func (l *limit) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(l.consult(), f) }

// withoutStartingTimeout returns a context that ends with ctx. If ctx is a limit, its use does not start the timeout.
func withoutStartingTimeout(ctx context.Context) context.Context {
	if l, ok := ctx.(*limit); ok {
		return l.expiring
	}
	return ctx
}
