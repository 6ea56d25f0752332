package load

import (
	"context"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
)

// limit is the context of a function. It applies the workflow's timeout to what may be a request of another protocol:
// to the function, and anew to each step, until that uses User.HTTP or a step. Requests of User.HTTP have a timeout of
// their own, and the time between requests and steps is think time.
//
// A context with a deadline cannot do that, because its deadline is fixed.
type limit struct {
	context.Context // the iteration's

	expiring context.Context // a child of the iteration's context
	timeout  time.Duration
	timer    *time.Timer

	mu       sync.Mutex
	deadline time.Time // zero during think time
}

// newLimit returns a limit whose timeout runs. Call its timer's Stop at the end of the iteration.
func newLimit(iteration context.Context, timeout time.Duration) *limit {
	expiring, expire := context.WithCancelCause(iteration)
	return &limit{
		Context: iteration, expiring: expiring, timeout: timeout, deadline: time.Now().Add(timeout),
		timer: time.AfterFunc(timeout, func() { expire(context.DeadlineExceeded) }),
	}
}

// restart lets the timeout begin again.
func (l *limit) restart() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deadline = time.Now().Add(l.timeout)
	l.timer.Reset(l.timeout)
}

// suspend stops the timeout. A function that hangs still ends after the longest pause and request of a job file.
func (l *limit) suspend() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deadline = time.Time{}
	l.timer.Reset(load.MaxPause + l.timeout)
}

// Deadline implements context.Context.
func (l *limit) Deadline() (time.Time, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.deadline, !l.deadline.IsZero()
}

// Done implements context.Context.
func (l *limit) Done() <-chan struct{} { return l.expiring.Done() }

// Err implements context.Context.
func (l *limit) Err() error { return context.Cause(l.expiring) }

// AfterFunc lets package context end derived contexts without a goroutine for each.
func (l *limit) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(l.expiring, f) }
