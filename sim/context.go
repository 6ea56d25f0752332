package sim

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// simContext is a context whose end the World can observe. It wraps a context of the standard library and returns that
// context's Done and Value, so that standard children, also those below context.WithValue, attach to it without a
// goroutine and end with it synchronously. The standard context is created only on demand.
//
// A standard child of a simContext that timed out reports context.Canceled as its Err, and DeadlineExceeded as its
// Cause.
type simContext struct {
	ended        detector.Edge // tells the race detector of the context's end; see acquireEnd
	env          *env
	parent       context.Context
	simParent    *simContext // the parent, or the simContext that the parent adds values to; nil if there is none
	needsPolling bool        // the context may end without the World noticing
	children     []*simContext
	index        int // this context's index in simParent.children

	err       error           // also the cause
	std       context.Context // the standard context; nil until standard is called
	cancelStd context.CancelCauseFunc
	waiters   []*task // tasks that wait under this context, or did in their last wait

	timer ticket        // the timeout's entry in the World's schedule
	due   time.Duration // the virtual time at which the context times out
}

// simKey is the key for which a simContext returns itself.
type simKey struct{}

func (e *env) Context() context.Context {
	e.checkAlive()
	return e.rootContext()
}

func (e *env) rootContext() *simContext {
	// In a build with -race, hide the simulator's own memory accesses from the detector.
	if detector.Built {
		defer detector.Hide().Restore()
	}
	if e.root == nil {
		e.root = &simContext{env: e, parent: context.Background()}
	}
	return e.root
}

func (e *env) WithCancel(parent context.Context) (context.Context, context.CancelFunc) {
	e.checkAlive()
	c := e.newChild(parent)
	return c, c.cancel
}

func (e *env) WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	c := e.newChild(parent)
	if c.err == nil {
		if d <= 0 {
			c.end(context.DeadlineExceeded)
		} else if due := e.dueAfter(d); due != core.Forever {
			c.due = due
			c.timer.callback = c
			e.world.scheduleAt(&c.timer, c.due, 0, e.world.event)
			if len(e.timedContexts) == cap(e.timedContexts) {
				e.removeExpiredTimers()
			}
			e.timedContexts = append(e.timedContexts, c)
		}
	}
	return c, c.cancel
}

//go:norace
func (e *env) newChild(parent context.Context) *simContext {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	c := &simContext{env: e, parent: parent}
	up := simContextOf(parent)
	switch {
	case up == nil:
		c.needsPolling = parent.Done() != nil
		e.world.rejectRealDeadline(parent)
	case up.needsPolling:
		c.needsPolling = true
	}
	if up != nil {
		if up.err != nil {
			up.acquireEnd()
			c.err = up.err
			return c
		}
		c.simParent, c.index = up, len(up.children)
		up.children = append(up.children, c)
	}
	return c
}

// removeExpiredTimers drops the contexts that can no longer time out.
func (e *env) removeExpiredTimers() {
	e.timedContexts = slices.DeleteFunc(e.timedContexts, func(c *simContext) bool { return !c.timer.pending })
}

// simContextOf returns the simContext that ctx is or adds values to; nil if ctx may end for other reasons too.
func simContextOf(ctx context.Context) *simContext {
	if c := asSimContext(ctx); c != nil {
		return c
	}
	done := ctx.Done()
	if done == nil {
		return nil
	}
	if c, ok := ctx.Value(simKey{}).(*simContext); ok && c.Done() == done {
		return c
	}
	return nil
}

// valueContext is a context that only adds values to its parent, as package rpc's contexts do. For other contexts,
// simContextOf has to compare Done channels, which allocates a standard context.
type valueContext interface{ EndsWith() context.Context }

// asSimContext returns the simContext that ctx is or is a valueContext of, or nil.
func asSimContext(ctx context.Context) *simContext {
	c, ok := ctx.(*simContext)
	if !ok {
		c = behindValues(ctx)
	}
	return c
}

// behindValues returns the simContext to which a valueContext adds values, or nil. This rare case is a separate
// function so that asSimContext can be inlined.
func behindValues(ctx context.Context) (c *simContext) {
	if v, ok := ctx.(valueContext); ok {
		c, _ = v.EndsWith().(*simContext)
	}
	return c
}

// endCause is context.Cause, but cheaper for a simContext.
func endCause(ctx context.Context) error {
	if c := asSimContext(ctx); c != nil && !c.needsPolling {
		c.acquireEnd()
		return c.err
	}
	if detector.Built && ctx.Err() != nil {
		defer detector.Reveal().Restore() // Let the race detector see the standard context's own synchronization.
	}
	return context.Cause(ctx)
}

// acquireEnd tells the race detector that the context's end, if it has ended, happens before what the running task does
// next.
func (c *simContext) acquireEnd() {
	if !detector.Built {
		return
	}
	defer detector.Hide().Restore()
	if c.err != nil {
		c.ended.Acquire()
	} else if c.needsPolling && c.parent.Err() != nil {
		defer detector.Reveal().Restore()
		_ = c.parent.Err() // The race detector sees this call, and orders the task after the cancellation.
	}
}

// endStandard cancels the standard context with the race detector enabled, so that the detector sees the happens-before
// edges to the context's children.
func (c *simContext) endStandard() {
	cancel, cause := c.cancelStd, c.err
	before := detector.Reveal()
	cancel(cause)
	before.Restore()
}

func (c *simContext) cancel() {
	c.env.checkAlive()
	c.end(context.Canceled)
}

// fire ends a context that has timed out.
func (c *simContext) fire() { c.end(context.DeadlineExceeded) }

//go:norace
func (c *simContext) end(err error) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	if c.err != nil {
		return
	}
	c.err = err
	c.ended.Release()
	w := c.env.world
	w.touch(choice.Everything) // Any task may read a context, so this step conflicts with all others.
	w.cancel(&c.timer)
	if c.std != nil {
		c.endStandard()
	}
	if c.simParent != nil {
		c.simParent.removeChild(c)
	}
	for len(c.children) > 0 {
		c.children[0].end(err)
	}
	for _, t := range c.waiters {
		if t.parked {
			w.wake(t, w.event)
		}
	}
}

func (c *simContext) removeChild(child *simContext) {
	last := len(c.children) - 1
	c.children[child.index] = c.children[last]
	c.children[child.index].index = child.index
	c.children[last] = nil
	c.children = c.children[:last]
	child.simParent = nil
}

// EndsByItsEnv tells package rpc that the context can end, without a call of Done.
func (*simContext) EndsByItsEnv() {}

// Deadline reports no deadline: a deadline on the monotonic clock is not a time of day.
func (c *simContext) Deadline() (time.Time, bool) { return time.Time{}, false }

// Done returns the channel of the standard context.
func (c *simContext) Done() <-chan struct{} { return c.standard().Done() }

// Err returns nil, context.Canceled or context.DeadlineExceeded.
func (c *simContext) Err() error {
	if c.err == nil && c.needsPolling {
		return c.standard().Err()
	}
	c.acquireEnd()
	return c.err
}

// Value returns the value of the standard context or its parents.
func (c *simContext) Value(key any) any {
	if key == (simKey{}) {
		return c
	}
	if _, is := key.(*int); !is { // package context looks up its own contexts with a key of type *int
		return c.parent.Value(key)
	}
	c.env.world.warnOfNativeContext()
	return c.standard().Value(key)
}

// standard returns the wrapped standard context, which it creates at the first call.
func (c *simContext) standard() context.Context {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	c.acquireEnd()
	if c.std == nil {
		c.std, c.cancelStd = context.WithCancelCause(c.parent)
		if c.err != nil {
			c.endStandard()
		}
	}
	return c.std
}

// waitUnder makes the end of ctx wake the task, which is about to park.
//
//go:norace
func (t *task) waitUnder(ctx context.Context) {
	c := simContextOf(ctx)
	if c == nil || c.needsPolling {
		t.done = ctx.Done()
		w := t.env.world
		w.rejectRealDeadline(ctx)
		if t.done != nil && !t.polled {
			t.polled = true
			w.polledTasks = append(w.polledTasks, t)
			w.needsAttention = true
		}
		return
	}
	t.parked = true
	if t.ctx != c {
		t.unregister()
		t.ctx, t.ctxIndex = c, len(c.waiters)
		c.waiters = append(c.waiters, t)
	}
}

// doneWaiting undoes waitUnder. The task stays on the context's list, because most tasks wait under the same context
// again.
func (t *task) doneWaiting() { t.parked, t.done = false, nil }

// unregister removes the task from the list of the context under which it last waited.
func (t *task) unregister() {
	c := t.ctx
	if c == nil {
		return
	}
	last := len(c.waiters) - 1
	c.waiters[t.ctxIndex] = c.waiters[last]
	c.waiters[t.ctxIndex].ctxIndex = t.ctxIndex
	c.waiters[last] = nil
	c.waiters = c.waiters[:last]
	t.ctx = nil
}

// pollContexts wakes the tasks whose context has ended without the World noticing. It is called before every step while
// w.polledTasks is not empty.
func (w *World) pollContexts() {
	remaining := w.polledTasks[:0]
	for _, t := range w.polledTasks {
		if t.done == nil || t.ended || t.env.dead {
			t.polled = false
			continue
		}
		select {
		case <-t.done:
			w.wake(t, w.event)
		default:
		}
		remaining = append(remaining, t)
	}
	clear(w.polledTasks[len(remaining):])
	w.polledTasks = remaining
	w.needsAttention = w.needsAttention || len(remaining) > 0
}
