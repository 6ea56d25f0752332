package sim

import (
	"fmt"
	"iter"

	"github.com/windtunnel/windtunnel/internal/base/detector"
)

// coroutine runs tasks one after another, so that a node that starts a task for each call does not need a new
// coroutine each time.
type coroutine struct {
	world *World
	task  *task
	next  func() (struct{}, bool) // resumes the coroutine; next and stop come from iter.Pull
	stop  func()
}

func (w *World) newCoroutine(t *task) *coroutine {
	if w.races != nil {
		return w.races.newCoroutine(t)
	}
	idle := w.spare.idle
	if last := len(idle) - 1; last >= 0 {
		c := idle[last]
		w.spare.idle = idle[:last]
		c.world = w
		return c
	}
	c := &coroutine{world: w}
	c.next, c.stop = iter.Pull(c.runTasks)
	return c
}

// maxGrown is the number of coroutines of a World that begin with a large stack. More would cost too much memory.
const maxGrown = 256

// growStack grows the stack to 16 kB while it is empty, which costs next to nothing. Most tasks would otherwise have
// their frames copied two or three times. With the argument 0, it reserves its large frame without touching it.
//
//go:noinline
func growStack(at int) byte {
	if at == 0 {
		return 0
	}
	var frame [12 << 10]byte
	return frame[at]
}

// runTasks is the body of a coroutine. It runs its assigned task, and then waits in the list of idle coroutines for the
// next task.
func (c *coroutine) runTasks(yield func(struct{}) bool) {
	c.world.coroutines++
	if c.world.coroutines <= maxGrown {
		growStack(0)
	}
	for {
		c.task.yieldToWorld = yield
		c.task.run()
		c.task.coroutine, c.task = nil, nil
		spare := c.world.spare
		spare.idle = append(spare.idle, c)
		if !yield(struct{}{}) {
			return
		}
	}
}

func (c *coroutine) assign(t *task) { t.coroutine, t.resume, c.task = c, c.next, t }

// abandon stops the calling task, whose node has crashed, where it is: its deferred calls must not run while
// the run can still observe them. The task ends when the World is closed.
func (t *task) abandon() {
	for {
		if !t.yieldToWorld(struct{}{}) { // the World is closed; the task is not resumed earlier
			t.exit()
		}
	}
}

// maxAbandoned bounds the tasks of crashed nodes that a World keeps, with their stacks and everything that
// these refer to.
const maxAbandoned = 100_000

// checkAbandoned ends the tasks of crashed nodes if Config.UnwindCrashed is set, and otherwise fails a run
// that keeps too many.
func (w *World) checkAbandoned() {
	switch {
	case w.config.UnwindCrashed:
		w.unwindAbandoned()
	case len(w.abandoned) > maxAbandoned:
		w.Fail(KeyConfig, fmt.Sprintf("sim: %d tasks of crashed nodes are kept until the run is over, at most %d "+
			"may be: set Config.UnwindCrashed", len(w.abandoned), maxAbandoned))
	}
}

// unwindAbandoned ends the abandoned tasks, including any tasks that their deferred calls abandon.
func (w *World) unwindAbandoned() {
	for len(w.abandoned) > 0 {
		abandoned := w.abandoned
		w.abandoned = nil
		w.unwind(abandoned)
	}
}

// unwind ends tasks by runtime.Goexit, which runs their deferred calls. When a coroutine exits in this way,
// the goroutine that stops it exits too, after its own deferred calls. Each task is therefore stopped by a
// deferred call, so that one goroutine can end many tasks.
func (w *World) unwind(tasks []*task) {
	const batch = 64                                      // each task of a batch adds a frame to the goroutine's stack
	isWatched := w.races != nil && w.races.session != nil // the race detector observes this World
	for len(tasks) > 0 {
		n := min(len(tasks), batch)
		done := make(chan struct{})
		go func() {
			if isWatched {
				detector.HideGoroutine()
			}
			defer close(done)
			w.unwindInTurn(tasks[:n])
		}()
		<-done
		tasks = tasks[n:]
	}
	w.current = nil
}

// unwindInTurn ends tasks one after another. It recurses in a deferred call, so that each Goexit finds the next
// deferred call at the top of the stack.
func (w *World) unwindInTurn(tasks []*task) {
	if len(tasks) > 0 {
		defer w.unwindInTurn(tasks[1:])
		w.unwindTask(tasks[0])
	}
}

func (w *World) unwindTask(t *task) {
	if t.coroutine == nil || t.ended {
		t.ended = true
		return
	}
	// Tell the watchdog, which looks for blocked steps, that there is progress.
	w.heartbeat.state.CompareAndSwap(waiting, beating)
	co := t.coroutine
	t.coroutine = nil
	w.current = t
	co.stop()
}
