package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/goroutines"
)

// blockedIn returns the failure of a World whose step has lasted too long. It reads the World without
// synchronisation: all that it reads was written before the step began.
//
//go:norace
func blockedIn(w *World, lasted time.Duration) *Failure {
	f := &Failure{Blocked: true, Step: w.step, At: w.now, Event: w.event}
	who := "the World, outside its tasks,"
	if t := w.current; t != nil {
		f.Node, f.Task = t.env.node.name, t.name
		who = "task " + t.lane.Name()
	}
	f.Key = KeyBlocked + who
	state, stack := goroutines.Find(w.runningFrame())
	f.Stack = stack
	f.Message = fmt.Sprintf("sim: %s has been in one step for %v: %s", who, lasted.Round(time.Millisecond),
		whatBlocks(state, stack))
	return f
}

// runningFrame identifies the goroutine of the present step, for goroutines.Find.
//
//go:norace
func (w *World) runningFrame() string {
	if t := w.current; t != nil {
		return fmt.Sprintf("sim.(*task).call(%p", t)
	}
	return fmt.Sprintf("sim.(*World).loopGuarded(%p", w)
}

// blockers lists what a task may block in, by a function on its stack or by the state of its goroutine.
var blockers = [...]struct{ sign, what, instead string }{
	{"sync.(*Mutex).", "a sync.Mutex", "env.NewLocker"},
	{"sync.(*RWMutex).", "a sync.RWMutex", "env.NewLocker"},
	{"sync.(*WaitGroup).", "a sync.WaitGroup", "core.Group"},
	{"sync.(*Cond).", "a sync.Cond", "env.NewSignal"},
	{"sync.(*Once).", "a sync.Once", "core.Latch"},
	{"time.Sleep", "time.Sleep", "env.Sleep"},
	{"chan ", "a channel", "core.Mailbox, or env.NewSignal"},
	{"select", "a select", "one env.NewSignal for all that may happen"},
	{"IO wait", "the network or a file", "env.Listen, and files outside of the simulation"},
	{"syscall", "a system call", "env, or do it outside of the simulation"},
}

// whatBlocks describes what a goroutine waits for, and what to use instead.
func whatBlocks(state, stack string) string {
	for _, b := range blockers {
		if strings.HasPrefix(state, b.sign) || strings.Contains(stack, b.sign) {
			return fmt.Sprintf("it waits in %s, which no other task can end, since tasks run one at a time; use %s",
				b.what, b.instead)
		}
	}
	return "it runs without asking its Env for anything; an endless loop? If it waits for another task, use " +
		"env.NewSignal. If it computes for so long, raise Config.StepLimit"
}
