package transport

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// signal implements core.Signal. Any goroutine may call Notify.
type signal struct {
	node     *Node
	notified atomic.Bool   // the remembered notification
	wake     chan struct{} // capacity 1; makes the waiter look at notified and at the time, perhaps in vain
	waiting  atomic.Bool

	// Only the waiter uses these.
	timer    *time.Timer  // sends to wake; nil before the first wait with a limit
	timerDue core.Instant // when the timer fires, or has fired; 0 if it is stopped
}

// maxLeftRunning is the longest wait whose timer is not stopped when the wait ends early. Most waits do, such as those
// for replies, and the next ones then need no timer of their own. A running timer keeps its signal in memory.
const maxLeftRunning = 10 * time.Second

func newSignal(n *Node) *signal { return &signal{node: n, wake: make(chan struct{}, 1)} }

func (s *signal) Notify() {
	if !s.notified.Swap(true) {
		s.wakeWaiter()
	}
}

func (s *signal) wakeWaiter() {
	select {
	case s.wake <- struct{}{}:
	default: // the waiter will wake anyway
	}
}

func (s *signal) Wait(ctx context.Context, d time.Duration) error {
	if !s.waiting.CompareAndSwap(false, true) {
		panic("transport: a second task waits on a Signal")
	}
	defer s.waiting.Store(false)
	s.node.exitIfDead()
	s.node.perturb.delay() // a random delay, if a test has asked for it
	if d > maxLeftRunning {
		defer s.stopTimer()
	}
	var deadline core.Instant // 0 until the clock is read
	for !s.notified.Swap(false) {
		if ctx.Err() != nil {
			return s.unlessNotified(context.Cause(ctx))
		}
		if d != core.Forever {
			now := env{s.node}.Now()
			deadline = cmp.Or(deadline, now.Add(max(d, 0)))
			if now >= deadline {
				return s.unlessNotified(core.ErrElapsed)
			}
			s.wakeBy(deadline, now)
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
		case <-s.node.dead:
		}
		s.node.exitIfDead() // also when the node died just as the wait ended
	}
	return nil
}

// unlessNotified gives precedence to a notification that came just before the end of a wait.
func (s *signal) unlessNotified(err error) error {
	if s.notified.Swap(false) {
		return nil
	}
	return err
}

// wakeBy makes sure that the timer fires at the deadline, or before it.
func (s *signal) wakeBy(deadline, now core.Instant) {
	if now < s.timerDue && s.timerDue <= deadline {
		return
	}
	s.timerDue = deadline
	if s.timer == nil {
		s.timer = time.AfterFunc(deadline.Sub(now), s.wakeWaiter)
	} else {
		s.timer.Reset(deadline.Sub(now))
	}
}

func (s *signal) stopTimer() {
	if s.timerDue != 0 {
		s.timer.Stop()
		s.timerDue = 0
	}
}
