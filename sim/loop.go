package sim

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/simlib/asserted"
	"github.com/windtunnel/windtunnel/internal/simlib/goroutines"
)

// Run runs the World until its workload tasks have ended. Without workload tasks it runs until nothing is scheduled or
// Config.Limit is exceeded. It returns nil if nothing failed. All nodes are then down and their tasks have ended,
// unless Config.KeepTasks leaves that to Close. A World runs once.
//
// When a task blocks outside the simulator, as on a channel, Run aborts the World and returns a Failure whose Blocked
// is set. The task's goroutine cannot be ended, and leaks.
func (w *World) Run() *Failure {
	if w.ran {
		w.Fail(KeyConfig, "sim: run: a World runs once")
		return w.failure
	}
	w.ran = true
	w.rejectOutsideRun()
	if !w.runLoop() {
		w.reportToProbe()
		if w.config.Blocked != nil {
			w.config.Blocked(w.blocked)
		}
		return w.blocked
	}
	if w.callSites != nil {
		w.callSites.end(w.nodes)
	}
	for _, n := range w.nodes {
		n.kill()
	}
	w.returned.Store(true)
	if !w.config.KeepTasks {
		_ = w.Close() // w.Failure also returns a failure of Close
	}
	return w.Failure()
}

// runLoop runs the World's event loop. It returns false if the World was aborted.
func (w *World) runLoop() bool {
	defer w.attachProbe()()
	if w.races != nil {
		return w.races.run()
	}
	return w.runWatched(w.loopGuarded)
}

// Returned reports whether Run has returned without aborting the World. Any goroutine may call it.
func (w *World) Returned() bool { return w.returned.Load() }

// Close ends the tasks that a World with Config.KeepTasks has left, and runs their deferred calls. It returns a Failure
// only if one of these calls blocks outside the simulator, as on a channel.
func (w *World) Close() *Failure {
	if w.closed || w.blocked != nil {
		return w.blocked
	}
	w.closed = true
	for _, n := range w.nodes { // for a World that never ran
		n.kill()
	}
	if len(w.abandoned) > 0 && !w.runWatched(w.unwindGuarded) {
		return w.blocked
	}
	w.spare.takeBack(w)
	w.closeSpare()
	return nil
}

// runWatched calls f on new goroutines until f reports that all is done. One goroutine is not enough, because a task
// that calls runtime.Goexit, as FailNow does, ends the goroutine that resumed it. runWatched returns false, with the
// reason in w.blocked, when the watchdog aborts the World because a step takes too much real time. No other field of
// the World may be accessed then: the goroutine may still continue.
func (w *World) runWatched(f func(done chan<- bool)) bool {
	watched := processWatchdog.add(w)
	defer processWatchdog.remove(watched)
	w.abort = watched.blocked
	for all := false; !all; {
		done := make(chan bool, 1)
		go f(done)
		select {
		case all = <-done:
		case w.blocked = <-watched.blocked:
			return false
		}
	}
	return true
}

// cleanUpBlocked ends the tasks of an aborted World, once the task that blocked has returned.
func (w *World) cleanUpBlocked() {
	for _, n := range w.nodes {
		n.kill()
	}
	w.unwindAbandoned()
	w.closeSpare()
}

// unwindGuarded runs the deferred calls of the tasks that were abandoned when their nodes went down. It is an argument
// of runWatched.
func (w *World) unwindGuarded(done chan<- bool) {
	w.unwindAbandoned()
	if w.heartbeat.isGivenUp() { // the watchdog has aborted the World
		w.closeSpare()
	}
	done <- true
}

// closeSpare ends idle coroutines, unless other Worlds reuse them.
func (w *World) closeSpare() {
	if w.config.Spare == nil {
		w.spare.Close()
	}
}

// loopGuarded runs the loop and reports whether the run has ended. Panics and exits of a task are handled in the task;
// a panic or exit that arrives here comes from a callback, a scan (a function passed to World.Every) or an observer.
func (w *World) loopGuarded(done chan<- bool) {
	finished := false
	w.loopGoroutine = goroutines.Self()
	if asserted.IsLinked() {
		asserted.Bind(w.assert)
		defer asserted.Unbind()
	}
	defer func() {
		p := recover()
		w.loopGoroutine = 0
		if w.heartbeat.isGivenUp() {
			w.cleanUpBlocked()
			return
		}
		if finished {
			done <- true
			return
		}
		if p != nil {
			w.fail(panicked(p, debug.Stack()))
			done <- true
			return
		}
		outsideTask := w.current == nil
		if outsideTask {
			w.Fail(KeyExit+"a callback", "sim: a callback, scan or observer was ended by runtime.Goexit, as an "+
				"assertion on a *testing.T does; in a simulated run assert on the Run")
		}
		w.current = nil
		done <- outsideTask
	}()
	w.loop()
	if w.probe != nil {
		w.probe.advance(0)
	}
	if w.failure == nil {
		w.finalScan()
	}
	finished = true
}

// loop runs the scheduled steps and callbacks in order, and advances the virtual time, until the run ends.
//
//go:norace
func (w *World) loop() {
	w.needsAttention = true
	for {
		if w.needsAttention || w.step >= w.nextCheck {
			if w.betweenSteps() {
				return
			}
		}
		w.heartbeat.beat()
		if w.runPickedTask() {
			continue
		}
		first := w.schedule.first()
		if first == nil {
			w.endIdle()
			return
		}
		if first.gen != first.ticket.gen { // the item is stale: its task or callback was cancelled or rescheduled
			w.schedule.pop()
			w.schedule.stale--
			continue
		}
		if first.due > w.now && !w.advance(first.due) {
			return
		}
		it := w.schedule.pop()
		ticket := it.ticket
		if ticket.task != nil && w.readyQueue.picker != nil {
			w.readyQueue.add(it)
			continue
		}
		ticket.pending = false
		ticket.gen++
		if ticket.task != nil {
			w.prefetch() // loads what the next step needs into the CPU cache
			w.resume(ticket.task)
			continue
		}
		w.step++
		w.event = ticket.cause
		w.readyQueue.raiseRanks(0, it.arrival()) // the tasks that are still ready now sort after this callback
		if w.codeStacks != nil {
			w.codeStacks.setCurrent(ticket)
		}
		ticket.callback.fire()
	}
}

// betweenSteps does what cannot be done while a task runs, and reports whether the run has ended.
func (w *World) betweenSteps() bool {
	w.needsAttention = false
	w.checkAbandoned()
	if w.failure != nil {
		return true
	}
	if w.step >= w.clockDueStep {
		w.Fail(KeyLivelock, fmt.Sprintf("sim: %d steps at +%v, and time does not move on",
			maxStepsAtOnce, w.now))
		return true
	}
	w.scan()
	w.pollContexts()
	for w.failure == nil && w.workload && !w.workloadRemains() {
		if len(w.afterWorkload) == 0 {
			return true
		}
		next := w.afterWorkload[0]
		w.afterWorkload = w.afterWorkload[1:]
		next()
	}
	return w.failure != nil
}

// workloadRemains reports whether a workload task has not ended. It is called whenever such a task ends. To stay cheap
// with many tasks, it scans the whole list only in some calls, and counts the other calls in w.quickCalls.
func (w *World) workloadRemains() bool {
	const tasksPerCall = 64
	for len(w.workloads) > 0 && w.workloads[0].hasEnded() {
		w.workloads = w.workloads[1:]
	}
	w.quickCalls++
	if w.quickCalls <= len(w.workloads)/tasksPerCall {
		return true
	}
	w.workloads, w.quickCalls = slices.DeleteFunc(w.workloads, (*task).hasEnded), 0
	w.checkBounds()
	return len(w.workloads) > 0
}

// advance moves the virtual time forward, unless the run must end first.
func (w *World) advance(due time.Duration) bool {
	if due > w.config.Limit {
		if !w.workload {
			return false // without a workload, reaching the limit is the normal end of a run
		}
		w.Fail(KeyLimit, fmt.Sprintf("sim: the run has not ended after %v%s", w.config.Limit, w.waitingTasks()))
		return false
	}
	w.setTime(due)
	if due > w.nextBoundCheck {
		w.checkBounds()
		return w.failure == nil
	}
	return true
}

// setTime sets the virtual time.
func (w *World) setTime(due time.Duration) {
	if w.probe != nil {
		w.probe.advance(due - w.now)
	}
	w.now = due
	w.clockDueStep = w.step + maxStepsAtOnce
	w.nextCheck = min(w.nextScan, w.clockDueStep)
}

// checkBounds fails the run if a workload task is parked for too long, or if no workload task makes progress. Otherwise
// it schedules the next check.
func (w *World) checkBounds() {
	w.nextBoundCheck = core.Forever
	for _, t := range w.workloads {
		if t.hasEnded() {
			continue
		}
		since := t.parkedAt
		if t.waitKind == waitSleep || t.waitKind == waitNone {
			since = w.now
		}
		if w.now-since > w.config.WorkloadBound {
			w.Fail(KeyParked+" "+t.name, fmt.Sprintf("sim: %s %s since +%v, longer than %v",
				t.lane.Name(), t.waitsFor(), since, w.config.WorkloadBound))
			return
		}
		w.nextBoundCheck = min(w.nextBoundCheck, since+w.config.WorkloadBound)
	}
	w.checkProgress()
}

// endIdle ends a run in which nothing is scheduled any more.
func (w *World) endIdle() {
	if w.workload {
		w.Fail(KeyDeadlock, "sim: nothing will ever happen again"+w.waitingTasks())
	}
}

// waitingTasks lists tasks and what they wait for: workload tasks first, and not more than 20.
func (w *World) waitingTasks() string {
	const limit = 20
	var b strings.Builder
	n := 0
	write := func(t *task) {
		n++
		if n <= limit {
			fmt.Fprintf(&b, "; %s %s", t.lane.Name(), t.waitsFor())
			if t.workload && w.Keeping() { // the run keeps its trace
				b.WriteString(inBrackets(t.place()))
			}
		}
	}
	for _, t := range w.workloads {
		if !t.hasEnded() {
			write(t)
		}
	}
	for _, node := range w.nodes {
		if node.env == nil {
			continue
		}
		for _, t := range node.env.tasks {
			if !t.workload {
				write(t)
			}
		}
	}
	if n > limit {
		fmt.Fprintf(&b, "; and %d more", n-limit)
	}
	return b.String()
}
