package sim

import (
	"cmp"
	"runtime"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/simlib/asserted"
	"github.com/windtunnel/windtunnel/internal/simlib/goroutines"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// task is one task of one incarnation of a node. The fields that every step uses come first: with thousands
// of tasks the cost of a step is the memory that it has to load.
type task struct {
	ticket       ticket                  // the task's handle in the World's schedule
	resume       func() (struct{}, bool) // resumes the task's coroutine; nil until the first step
	yieldToWorld func(struct{}) bool     // returns to the World; false if the task is stopped instead of resumed
	env          *env

	goroutine uintptr // identifies the coroutine's goroutine, so that checkCaller can reject calls from others

	woken      bool          // scheduled by what it waited for, not by its own timer
	held       bool          // ready, while its node is paused
	ended      bool          // the task has finished
	workload   bool          // started by World.Workload: the run ends when all such tasks have ended
	parked     bool          // the task waits under ctx, whose end wakes it
	waitKind   waitVerb      // what it waits for, when it is parked
	due        time.Duration // when its own timer is due, without a stall; core.Forever if it has none
	parkedAt   time.Duration
	what       string        // where the task waits, for messages
	ctx        *simContext   // the context under which the task waits, or last waited
	rankStream choice.Stream // the choices of the task's rank among the ready tasks
	lane       trace.Lane    // the name under which the trace shows the task
	stalls     choice.Stream // the choices of the task's delays

	ctxIndex  int             // the task's index in ctx.waiters
	done      <-chan struct{} // the Done channel of the wait's context, if the World has to poll it
	polled    bool            // the task is in World.polledTasks
	unwinding bool            // task.exit has begun to end the task and run its deferred calls
	lock      *locker         // the lock that the task waits for
	coroutine *coroutine      // nil until its first step
	name      string
	sends     string // describes the value in the message that the task is sending; see env.ReportValue
	f         func()
	index     int // the task's index in env.tasks
}

type waitVerb uint8

const (
	waitNone   waitVerb = iota // the task is running, or was never parked
	waitPoint                  // ready, at an interleaving point
	waitSleep                  // for time
	waitSignal                 // for a Signal
	waitLock                   // for a lock
	waitRecv                   // for a message
	waitSend                   // for the network to take a message
	waitDisk                   // for a disk
)

var waitVerbs = [...]string{
	"is ready", "is ready", "sleeps", "waits for a signal", "waits for a lock", "waits to receive",
	"waits to send", "waits for its disk",
}

func (t *task) waitsFor() string {
	if t.held {
		return "is ready, on a paused node"
	}
	text := waitVerbs[t.waitKind]
	if t.waitKind == waitLock && t.lock != nil && t.lock.owner != nil {
		return text + " that " + t.lock.owner.lane.Name() + " holds"
	}
	if t.what != "" {
		text += " at " + t.what
	}
	return text
}

// ranks is the number of different ranks that a ready task may draw. The task with the lowest rank runs first.
const ranks = 1 << 16

// start makes a task of this node that is ready to run. parent is nil if the test itself starts the task.
//
//go:norace
func (e *env) start(name string, parent *task, f func()) *task {
	w := e.world
	// A task's unique name depends on the node's earlier starts. Record that this step uses the node's state, so that
	// the search knows that the order of such steps matters.
	w.touch(w.resourceBit(&e.resource))
	label, lane := e.nameTask(name)
	t := &task{
		env: e, name: name, f: f, lane: trace.NewLane(lane), index: len(e.tasks),
		rankStream: choice.MakeStream(choice.Pick, label), stalls: choice.MakeStream(choice.Stall, label),
	}
	t.ticket.task = t
	e.tasks = append(e.tasks, t)
	if w.races != nil {
		w.races.noteStart(t, parent)
	}
	if w.callSites != nil {
		w.callSites.start(t)
	}
	w.wake(t, w.emit(&t.lane, trace.Start, w.event, 0, 0))
	return t
}

// nameTask returns the label of a new task's choices, such as "g1#0/push~2", and the name of its lane. The number makes
// the label unique, so that no two choices have the same key. The lane leaves out the node's first incarnation.
//
//go:norace
func (e *env) nameTask(name string) (label, lane string) {
	if e.names == nil {
		e.names = make(map[string]*int)
	}
	started := e.names[name]
	if started == nil {
		started = new(int)
		e.names[name] = started
	}
	*started++
	both := append(append(append(make([]byte, 0, 128), e.label...), '/'), name...)
	if *started > 1 {
		both = strconv.AppendInt(append(both, '~'), int64(*started), 10)
	}
	length := len(both)
	if e.incarnation == 0 {
		both = append(append(both, e.node.name...), both[len(e.label):length]...)
	}
	text := string(both) // one allocation for both names
	return text[:length], cmp.Or(text[length:], text)
}

// run runs the whole task. A panic is recovered here, where its stack still exists: iter.Pull loses it.
func (t *task) run() {
	t.goroutine = goroutines.Self()
	if asserted.IsLinked() {
		asserted.Bind(t.assert)
		defer asserted.Unbind()
	}
	returned := false
	defer func() {
		w := t.env.world
		p := recover()
		w.heartbeat.exitIfAborted()
		t.finish()
		if returned && t.workload {
			w.finishedWorkloads[plan{t.env.node, t.name}] = true
		}
		switch {
		case returned || t.env.dead:
		case p != nil:
			w.fail(panicked(p, debug.Stack()))
		default:
			w.Fail(KeyExit+t.env.node.name+"/"+t.name, "sim: the task was ended by runtime.Goexit, as an assertion "+
				"on a *testing.T does; in a simulated run assert on the Run: require.Equal(r, ...), not (t, ...)")
		}
	}()
	t.call()
	if t.env.rules != nil && !t.env.dead {
		t.env.world.heartbeat.exitIfAborted()
		t.finish()
		t.checkRules()
	}
	returned = true
}

// call runs the task's function. A stack trace shows its argument t, which identifies the goroutine of the task.
//
//go:noinline
func (t *task) call() {
	f := t.f
	// The race detector sees the task's own code, although the simulator is hidden from it.
	if detector.Built {
		defer detector.Reveal().Restore()
	}
	f()
	runtime.KeepAlive(t)
}

// hasEnded reports whether the task will not run again.
func (t *task) hasEnded() bool { return t.ended || t.env.dead }

func (t *task) finish() {
	if t.ended {
		return
	}
	t.ended = true
	t.f = nil
	e := t.env
	if e.dead {
		return
	}
	last := len(e.tasks) - 1
	e.tasks[t.index] = e.tasks[last]
	e.tasks[t.index].index = t.index
	e.tasks[last] = nil
	e.tasks = e.tasks[:last]
	t.unregister()
	e.world.emit(&t.lane, trace.End, e.world.event, 0, 0)
	if t.workload {
		e.world.touchWorkloadEnd()
		e.world.noteProgress()
		e.world.needsAttention = true
	}
}

// addTime returns t + d, or core.Forever if the sum would overflow.
func addTime(t, d time.Duration) time.Duration {
	if d > 0 && t > core.Forever-d {
		return core.Forever
	}
	return t + d
}
