package sim

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// This file is the interface of the kernel, the World's scheduler, to the rest of the package: network and faults.
//
// The kernel calls newNetwork, network.listen and, when a node has crashed or exited, network.nodeDown.
//
// Everything runs on the World's one thread. Callbacks run between tasks, and must not block.

// scheduleAt schedules a callback at a virtual time, or now if that has passed. Of the items that are due at the
// same time, the one with the lowest rank runs first, then the one scheduled first. The ticket, whose callback
// must be set, must outlive its item and must never be zeroed. cause is the event that causes the callback. A
// ticket that is already scheduled is rescheduled.
func (w *World) scheduleAt(t *ticket, due time.Duration, rank uint16, cause uint64) {
	w.cancel(t)
	w.codeStacks.record(t)
	t.cause, t.pending = cause, true
	w.schedule.push(item{due: max(due, w.now), order: w.order(rank), gen: t.gen, ticket: t})
}

// cancel removes a ticket from the schedule, if it is there.
func (w *World) cancel(t *ticket) {
	if t.pending {
		t.pending = false
		t.gen++
		if w.readyQueue.remove(t) {
			return
		}
		w.schedule.stale++
		w.schedule.removeStale()
	}
}

type callbackFunc func()

func (f callbackFunc) fire() { f() }

// after calls f after d of virtual time. Its cause is the current event.
func (w *World) after(d time.Duration, rank uint16, f func()) *ticket {
	t := &ticket{callback: callbackFunc(f)}
	w.scheduleAt(t, addTime(w.now, max(d, 0)), rank, w.event)
	return t
}

// choose makes the next choice of a stream. weights, if not nil, has one entry per alternative.
func (w *World) choose(s *choice.Stream, alternatives int, weights []uint32) int {
	return s.Ask(w.chooser, alternatives, weights)
}

// emit adds an event to the trace and returns its ID. lane is the task or node that has the event. x and y are numbers
// that only go into the hash of the trace.
//
//go:norace
func (w *World) emit(lane *trace.Lane, kind trace.Kind, cause, x, y uint64) uint64 {
	w.touch(touchedByEvent(kind)) // records which shared resources this step uses
	id := w.trace.Add(w.step, w.now, lane, kind, cause, x, y)
	if w.codeStacks != nil {
		w.trace.Stand(w.codeStacks.stack()) // attaches the call stack to the event
	}
	return id
}

// emitCause is emit for an event that causes what follows in this step.
func (w *World) emitCause(lane *trace.Lane, kind trace.Kind, cause, x, y uint64) uint64 {
	w.event = w.emit(lane, kind, cause, x, y)
	return w.event
}

// yield is an interleaving point: the running task becomes ready again, and others may run first.
func (t *task) yield() { t.park(waitPoint, "", t.env.world.now, t.env.world.event) }

// await parks the running task. It returns nil when n is notified, core.ErrElapsed when d of the node's monotonic time
// has passed, or the cause of ctx when ctx has ended. It is an interleaving point in every case, and a notification
// takes precedence. verb and what describe the wait in the message of a deadlock.
//
//go:norace
func (t *task) await(n *notifier, ctx context.Context, d time.Duration, verb waitVerb, what string) error {
	if n.waiter != nil {
		panic("sim: " + t.lane.Name() + " waits where " + n.waiter.lane.Name() + " waits already")
	}
	n.waiter = t
	w := t.env.world
	w.touch(w.resourceBit(&n.resource))
	if n.notified {
		t.park(waitPoint, what, w.now, n.cause)
	} else {
		if endCause(ctx) != nil {
			d = 0
		}
		t.waitUnder(ctx) // the end of ctx now wakes the task
		t.park(verb, what, t.env.dueAfter(d), w.event)
		t.doneWaiting()
	}
	w.touch(w.resourceBit(&n.resource))
	n.waiter = nil
	if n.notified {
		n.notified = false
		return nil
	}
	if err := endCause(ctx); err != nil {
		return err
	}
	return core.ErrElapsed
}
