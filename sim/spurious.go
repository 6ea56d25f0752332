package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// keyLostWakeUp is the key of a failure in which a node's event loop has found work after a spurious wake-up. Something
// should have woken the loop for that work.
const keyLostWakeUp = "lost wake-up"

// spuriousOneIn is the inverse probability that a loop is woken when its node becomes idle.
const spuriousOneIn = 8

// loopState is what the simulator knows of a node's event loop, which the node declares through core.Rules.
type loopState struct {
	task   *task // nil until the loop first waits
	wokeAt core.Instant
	until  core.Instant // wokeAt, plus the duration of its latest wait
}

// spuriousWakeUp records that the simulator has woken an event loop for no reason. It is valid while no other task of
// the node has made a step.
type spuriousWakeUp struct {
	task  *task
	until core.Instant // the earliest time at which the loop's timer would have woken it
	after string       // the node and task of the node's previous step
}

// mayWakeLoop may wake an event loop of t's node for no reason, if the node is idle after the present step. A correct
// loop then finds nothing to do.
func (t *task) mayWakeLoop() {
	e, w := t.env, t.env.world
	if e.spurious.task != nil || len(e.node.delays) > 0 || e.node.paused ||
		slices.ContainsFunc(e.tasks, (*task).isBusy) {
		return
	}
	for _, r := range e.rules {
		if !r.mayWake || !r.sleeps() || r.wake.loop.task == t {
			continue
		}
		loop := r.wake.loop.task
		if w.Chance(choice.Fault, "spurious wake-up of "+loop.lane.Name(), 1, spuriousOneIn) {
			e.spurious = spuriousWakeUp{loop, r.wake.loop.until, t.lane.Name()}
			r.wake.notifier.notify(w, w.event)
			return
		}
	}
}

// isBusy reports whether a task is in the middle of its work, and so may have changed state without having notified the
// loop yet.
func (t *task) isBusy() bool {
	return t.woken || t.due <= t.env.world.now ||
		t.waitKind == waitLock || t.waitKind == waitSend || t.waitKind == waitDisk
}

// noteEffect is called when the running task has an effect, such as sending a message. It fails the run if the task has
// that effect only because it was woken spuriously. Work that the task's timer was about to trigger anyway does not
// count.
func (e *env) noteEffect(effect string) {
	if s, w := e.spurious, e.world; s.task != nil && s.task == w.current && e.Now().Add(timerTolerance) < s.until {
		w.Fail(keyLostWakeUp, fmt.Sprintf("sim: %s slept although it had work: woken for no reason after a step of "+
			"%s, it %s, at %s", s.task.lane.Name(), s.after, effect, describeCalls(callers())))
	}
}

// waits records that the loop begins to wait for d.
func (l *loopState) waits(t *task, d time.Duration) {
	e := t.env
	if e.spurious.task == t {
		if e.Now().Add(d).Add(timerTolerance) < l.until {
			e.noteEffect("sets an earlier timer")
		}
		e.spurious = spuriousWakeUp{}
	}
	l.task, l.until = t, l.wokeAt.Add(d)
}
