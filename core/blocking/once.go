package blocking

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// Once runs a function once.
type Once struct {
	env  core.Env
	done *core.Latch

	mu    leaf.Guard
	begun bool
}

// NewOnce returns a Once that has not run a function yet.
func NewOnce(env core.Env) *Once { return &Once{env: env, done: core.NewLatch(env)} }

// Do calls f if this is the first call, even if ctx has ended. Otherwise it waits until the first call's f has
// returned, or returns context.Cause(ctx) when ctx ends. An f that panics counts as returned. An f that calls Do
// of the same Once waits forever.
func (o *Once) Do(ctx context.Context, f func()) error {
	o.env.Yield("once")
	if !o.begin() {
		return o.done.Wait(ctx, core.Forever)
	}
	defer o.done.Open()
	f()
	return nil
}

func (o *Once) begin() (first bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	first = !o.begun
	o.begun = true
	return first
}
