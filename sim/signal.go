package sim

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// notifier is the signal that a task waits for. It remembers one notification. It implements core.Signal, and the
// network uses it to wake tasks in Recv and Send.
type notifier struct {
	notified bool
	cause    uint64 // the event that caused the first pending notification
	waiter   *task
	resource choice.Touched // the bit by which the scheduler records that a step has used this notifier
}

// notify wakes the waiter, if any. The notification stays pending until a task consumes it. cause is the event that
// the trace shows as the cause of the waiter's next step.
func (n *notifier) notify(w *World, cause uint64) {
	w.touch(w.resourceBit(&n.resource))
	if n.notified {
		return
	}
	n.notified, n.cause = true, cause
	if n.waiter != nil {
		w.wake(n.waiter, cause)
	}
}

// signal is the simulated core.Signal.
type signal struct {
	notified detector.Edge // tells the race detector that Notify happens before the end of Wait
	env      *env
	notifier notifier
	loop     *loopState // nil unless an event loop that is checked by core.Rules waits for this signal
}

func (s *signal) Notify() {
	s.notified.Release()
	s.NotifyUnordered()
}

// NotifyUnordered is Notify for package blocking. Unlike Notify, it creates no happens-before edge from the caller to
// the waiter for the race detector.
func (s *signal) NotifyUnordered() {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	s.env.checkAlive()
	s.env.noteEffect("notifies a task")
	s.env.spurious = spuriousWakeUp{} // A notified loop has real work, also if a World callback notifies it.
	s.notifier.notify(s.env.world, s.env.world.event)
}

func (s *signal) Wait(ctx context.Context, d time.Duration) error {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	t := s.env.callingTask()
	if s.loop != nil {
		s.loop.waits(t, d)
	}
	err := t.await(&s.notifier, ctx, d, waitSignal, "")
	if err == nil {
		s.notified.Acquire()
	}
	if s.loop != nil {
		s.loop.wokeAt = s.env.Now()
	}
	if err == nil && t.workload {
		s.env.world.noteProgress()
	}
	s.env.world.injector.mayDelay() // may inject a delay at the caller's line
	return err
}

// Refuses reports whether the core.Mailbox that uses this signal must refuse an item as if it were full, which is an
// injected fault.
func (s *signal) Refuses() bool {
	s.env.world.checkCaller() // before the mailbox changes, which has no lock against other goroutines
	return s.env.world.injector.refuseItem()
}
