package core

import (
	"context"

	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// Group runs tasks that are awaited together. The first task that returns an error cancels the context of the other
// tasks.
type Group struct {
	env    Env
	ctx    context.Context
	cancel context.CancelFunc
	done   Signal

	mu      leaf.Guard
	ended   leaf.Edge // tells the race detector that the tasks' ends happen before Wait returns
	running int
	err     error
}

// NewGroup returns a group whose tasks run under a child of parent.
func NewGroup(env Env, parent context.Context) *Group {
	ctx, cancel := env.WithCancel(parent)
	return &Group{env: env, ctx: ctx, cancel: cancel, done: env.NewSignal()}
}

// Go starts a task of the group. It must not be called after Wait has returned.
func (g *Group) Go(name string, f func(ctx context.Context) error) {
	g.mu.Lock()
	g.running++
	g.mu.Unlock()
	g.env.Go(name, func() { g.end(f(g.ctx)) })
}

func (g *Group) end(err error) {
	g.mu.Lock()
	g.ended.Release()
	g.running--
	last := g.running == 0
	first := err != nil && g.err == nil
	if first {
		g.err = err
	}
	g.mu.Unlock()
	if first {
		g.cancel()
	}
	if last {
		g.done.Notify()
	}
}

// Cancel ends the context of the group's tasks.
func (g *Group) Cancel() { g.cancel() }

// Wait waits until every task of the group has ended, and returns the first error that any of them returned. Call
// it once, from one task. It takes no context: to end it early, cancel the group.
func (g *Group) Wait() error {
	for {
		g.mu.Lock()
		running, err := g.running, g.err
		g.mu.Acquire(&g.ended)
		g.mu.Unlock()
		if running == 0 {
			g.cancel()
			return err
		}
		// Do not use the group's context: even after a cancellation, Wait must wait until the tasks have ended.
		_ = g.done.Wait(context.Background(), Forever)
	}
}
