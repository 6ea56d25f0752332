package transport

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// signal implements core.Signal. Any goroutine may call Notify.
type signal struct {
	node    *Node
	pending chan struct{} // holds the remembered notification
	waiting atomic.Bool
	timer   *time.Timer // the waiter's timer, kept for the next wait
}

func newSignal(n *Node) *signal { return &signal{node: n, pending: make(chan struct{}, 1)} }

func (s *signal) Notify() {
	select {
	case s.pending <- struct{}{}:
	default: // a notification is pending already
	}
}

func (s *signal) Wait(ctx context.Context, d time.Duration) error {
	if !s.waiting.CompareAndSwap(false, true) {
		panic("transport: a second task waits on a Signal")
	}
	defer s.waiting.Store(false)
	s.node.exitIfDead()
	s.node.perturb.delay() // a random delay, if a test has asked for it
	if s.takePending() {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if d <= 0 {
		return core.ErrElapsed
	}
	err := s.park(ctx, d)
	s.node.exitIfDead()                // also when the node died just as the wait ended
	if err != nil && s.takePending() { // a notification at the same moment takes precedence
		return nil
	}
	return err
}

func (s *signal) takePending() bool {
	select {
	case <-s.pending:
		return true
	default:
		return false
	}
}

func (s *signal) park(ctx context.Context, d time.Duration) error {
	var elapsed <-chan time.Time
	if d != core.Forever {
		elapsed = s.arm(d)
		defer s.timer.Stop()
	}
	select {
	case <-s.pending:
		return nil
	case <-elapsed:
		return core.ErrElapsed
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-s.node.dead:
		return nil // Wait ends the task
	}
}

func (s *signal) arm(d time.Duration) <-chan time.Time {
	if s.timer == nil {
		s.timer = time.NewTimer(d)
	} else {
		s.timer.Reset(d) // a stopped timer's channel holds nothing stale since Go 1.23
	}
	return s.timer.C
}
