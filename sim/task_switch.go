package sim

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// resume runs a task until it parks or ends. This is one step.
//
//go:norace
func (w *World) resume(t *task) {
	if t.env.node.paused {
		t.env.node.holdTask(t)
		return
	}
	t.begin()
	w.current = t
	if t.resume == nil {
		w.newCoroutine(t).assign(t)
	}
	t.resume()
	w.current = nil
}

// prefetch reads what the next step will probably need, so that it is in the CPU cache by then: with thousands of tasks
// this saves a fifth of a step's time. It must be called between a pop of w.schedule and the next push.
//
//go:norace
func (w *World) prefetch() {
	if t := w.schedule.secondTask(); t != nil {
		w.prefetchSink = uint64(t.due) + t.stalls.Draws()
	}
}

// begin begins the task's next step.
//
//go:norace
func (t *task) begin() {
	w := t.env.world
	w.step++
	if !t.woken && w.now > t.due {
		t.env.node.delayed += w.now - t.due
	}
	t.woken = false
	t.waitKind = waitNone
	if w.codeStacks != nil {
		w.codeStacks.setCurrent(&t.ticket) // the ticket is the task's handle in the World's schedule
	}
	if w.callSites != nil {
		w.callSites.resume(t)
	}
	w.emitCause(&t.lane, trace.Step, t.ticket.cause, 0, 0)
}

// park makes the running task wait until the virtual time due, or until it is woken. The caller must first register the
// task with what it waits for, so that the code that wakes the task can find it. due may be core.Forever. verb and what
// describe the wait for reports. cause is the trace event that counts as the cause of the next step, if the wait lasts
// until due.
//
//go:norace
func (t *task) park(verb waitVerb, what string, due time.Duration, cause uint64) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	w := t.env.world
	if t.env.dead {
		t.abandon() // the task has crashed its own node in this step
	}
	t.ticket.cause, t.due = cause, due
	if t.env.rules != nil { // the node has declared invariants or obligations
		t.waitKind = verb
		t.checkRules()
	}
	w.codeStacks.record(&t.ticket)
	if w.callSites != nil {
		w.callSites.park(t)
	}
	if due != core.Forever {
		stall, rank := w.drawReady(t)
		it := item{due: addTime(due, stall), order: w.order(rank), gen: t.ticket.gen, ticket: &t.ticket}
		if len(w.readyQueue.ready) == 0 && w.schedule.wouldBeFirst(&it) && t.continueNow(it.due) {
			return
		}
		t.ticket.pending = true
		w.schedule.push(it)
	}
	t.waitKind, t.what, t.parkedAt = verb, what, w.now
	if t.workload {
		w.nextBoundCheck = min(w.nextBoundCheck, addTime(w.now, w.config.WorkloadBound))
	}
	if !t.yieldToWorld(struct{}{}) {
		t.exit() // the World is closed
	}
}

// continueNow continues the task without a switch, if it would be resumed next anyway, and reports whether it did.
//
//go:norace
func (t *task) continueNow(due time.Duration) bool {
	w := t.env.world
	if w.needsAttention || w.step >= w.nextCheck || due > w.nextBoundCheck || due > w.config.Limit ||
		t.env.node.paused {
		return false
	}
	w.heartbeat.beat()
	if detector.Built && w.races != nil {
		w.races.continueTask(t)
	}
	if due > w.now {
		w.setTime(due)
	}
	t.begin()
	return true
}

// wake makes a parked task ready, with the given cause. It has no effect on a task that is already ready.
//
//go:norace
func (w *World) wake(t *task, cause uint64) {
	if t.woken || t.ended || t.held || t.env.dead {
		return
	}
	w.cancel(&t.ticket)
	t.woken = true
	stall, rank := w.drawReady(t)
	t.env.node.delayed += stall
	t.ticket.cause, t.ticket.pending = cause, true
	w.codeStacks.record(&t.ticket)
	w.schedule.push(item{due: w.now + stall, order: w.order(rank), gen: t.ticket.gen, ticket: &t.ticket})
}

// drawReady makes the choices for a task that becomes ready: by how much it is delayed, and its rank among the tasks
// that are ready at the same time. The lowest rank runs first.
//
//go:norace
func (w *World) drawReady(t *task) (stall time.Duration, rank uint16) {
	if w.readyQueue.picker == nil {
		rank = uint16(t.rankStream.Ask(w.chooser, ranks, nil))
	} else {
		t.rankStream.Skip()
	}
	if weights := t.env.node.stalls; weights != nil {
		// A fuzzer, or a replay with other settings, may choose a stall that the node cannot have.
		if level := t.stalls.Ask(w.chooser, len(weights), weights[:]); level > 0 && weights[level] > 0 {
			stall = stallLengths[level]
			t.env.node.stalled++
		}
	}
	if w.trace.Keeping() { // the trace keeps its events, so they need text
		w.describeReady(t, stall, rank)
	}
	return stall, rank
}

// order returns the sort key of the next item, which orders the items with the same due time.
func (w *World) order(rank uint16) uint64 {
	w.arrivals++
	return uint64(rank)<<rankShift | w.arrivals
}
