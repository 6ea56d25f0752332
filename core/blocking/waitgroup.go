package blocking

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// WaitGroup is a counter; any number of tasks can wait until it is zero. Unlike in a sync.WaitGroup, the count may
// increase again immediately: tasks that already waited are released all the same.
type WaitGroup struct {
	env core.Env

	mu    leaf.Guard // a mutex that also reports to the race detector
	done  leaf.Edge  // a happens-before edge for the race detector, from each decrease of count to Wait
	count int
	zero  *core.Latch // opens when the count becomes zero; nil while it is zero
}

// NewWaitGroup returns a WaitGroup whose count is zero.
func NewWaitGroup(env core.Env) *WaitGroup { return &WaitGroup{env: env} }

// Add adds n, which may be negative, to the count. It panics if the count becomes negative. As with package sync,
// call Add before you start the task that calls Done, or Wait may return too early.
func (g *WaitGroup) Add(n int) {
	if opens := g.add(n); opens != nil {
		opens.Open()
	}
}

// Done subtracts one from the count.
func (g *WaitGroup) Done() { g.Add(-1) }

func (g *WaitGroup) add(n int) (opens *core.Latch) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.count+n < 0 {
		panic("blocking: WaitGroup below zero")
	}
	if n < 0 {
		g.done.Release()
	}
	g.count += n
	switch {
	case g.count > 0 && g.zero == nil:
		g.zero = core.NewLatch(g.env)
	case g.count == 0:
		opens, g.zero = g.zero, nil
	}
	return opens
}

// Wait returns nil once the count is zero, or has been since the call. It returns context.Cause(ctx) if ctx ends
// first.
func (g *WaitGroup) Wait(ctx context.Context) error {
	g.env.Yield("wait group")
	g.mu.Lock()
	zero := g.zero
	g.mu.Unlock()
	if zero != nil {
		if err := zero.Wait(ctx, core.Forever); err != nil {
			return err
		}
	}
	leaf.Acquire(&g.done)
	return nil
}
