package rpc

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// deadlineKey is the context key of a deadline on the node's monotonic clock. The Deadline method of a context
// returns a time of day, which may jump.
type deadlineKey struct{}

// deadlineContext records the deadline of the context that it wraps.
type deadlineContext struct {
	context.Context
	deadline  core.Instant
	parent    context.Context // without this timeout
	preloaded []largePart     // encoded parts of a request, set by Preload
}

// Value implements context.Context.
func (c *deadlineContext) Value(key any) any {
	if key == (deadlineKey{}) {
		return c
	}
	return c.Context.Value(key)
}

// EndsWith returns the wrapped context, with which c ends. The simulator calls it, to wait for c without a channel.
func (c *deadlineContext) EndsWith() context.Context { return c.Context }

// WithTimeout is env.WithTimeout for calls: calls made with the returned context have its deadline, and pass it
// on to the callee. An earlier deadline of the parent still applies. A callee's deadline is at most one hour
// away.
func WithTimeout(env core.Env, parent context.Context, d time.Duration) (
	context.Context, context.CancelFunc) {
	return withTimeout(env, parent, d)
}

func withTimeout(env core.Env, parent context.Context, d time.Duration) (*deadlineContext, context.CancelFunc) {
	if left, ok := Left(env, parent); ok {
		d = min(d, left)
	}
	deadline := env.Now().Add(d)
	ctx, cancel := env.WithTimeout(parent, d)
	return &deadlineContext{Context: ctx, deadline: deadline, parent: parent}, cancel
}

// Left returns the time until the deadline of a context made by WithTimeout or given to a handler. A context made
// by context.WithoutCancel has no deadline.
func Left(env core.Env, ctx context.Context) (time.Duration, bool) {
	timed, ok := ctx.Value(deadlineKey{}).(*deadlineContext)
	if !ok || ctx != timed && !mayEnd(ctx) {
		return 0, false
	}
	return timed.deadline.Sub(env.Now()), true
}

// mayEnd reports whether a context can end. It does not call Done of the simulator's contexts, which makes a channel.
func mayEnd(ctx context.Context) bool {
	_, isSimulated := ctx.(interface{ EndsByItsEnv() })
	return isSimulated || ctx.Done() != nil
}
