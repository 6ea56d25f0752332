package core

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// Latch opens once and stays open. Any number of tasks wait for it.
type Latch struct {
	env Env

	mu      leaf.Guard
	opened  leaf.Edge // for the race detector: Open happens before a task sees the latch open
	open    bool
	signals []Signal // one for each waiting task
}

// NewLatch returns a closed latch.
func NewLatch(env Env) *Latch { return &Latch{env: env} }

// Open releases all present and future waiters. Calling it again does nothing.
func (l *Latch) Open() {
	l.mu.Lock()
	if !l.open {
		l.opened.Release()
	}
	signals := l.signals
	l.open, l.signals = true, nil
	l.mu.Unlock()
	for _, signal := range signals {
		leaf.Notify(signal)
	}
}

// IsOpen reports whether the latch is open.
func (l *Latch) IsOpen() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.seesOpen()
}

// seesOpen reports whether the latch is open. If so, it tells the race detector that the first Open happens before the
// caller. The caller holds mu.
func (l *Latch) seesOpen() bool {
	l.mu.Acquire(&l.opened)
	return l.open
}

// Wait returns nil once the latch is open, ErrElapsed after d, or context.Cause(ctx) when ctx ends. An open latch
// takes precedence over both.
func (l *Latch) Wait(ctx context.Context, d time.Duration) error {
	signal := l.env.NewSignal()
	l.mu.Lock()
	if l.seesOpen() {
		l.mu.Unlock()
		return nil
	}
	l.signals = append(l.signals, signal)
	l.mu.Unlock()
	err := signal.Wait(ctx, d)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.seesOpen() {
		return nil
	}
	l.signals = slices.DeleteFunc(l.signals, func(b Signal) bool { return b == signal })
	return err
}
