package sim

import (
	"fmt"
	"runtime"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/internal/simlib/frames"
)

// Unchecked describes what may hide a failure in a run that has passed.
type Unchecked struct {
	// Undone describes the workloads that have not returned, and Unreached the calls of After and Inject that were
	// never due. If several workloads or callbacks share a name, the name is listed only if none of them is done.
	Undone, Unreached []string
	// Panics describes the tasks that were stopped in a deferred call during a panic. That is no failure, because Go
	// does not tell whether a panic has been recovered, or would be.
	Panics []string
	// Random says that a node has called Env.Rand, so that one schedule can have several results.
	Random bool
	// SharedAt is the line at which test code has first shared memory between tasks without synchronization; see
	// Config.IsTestCode. Later data races between the tasks of the test were not looked for. It is empty if the run has
	// seen no such line.
	SharedAt string
}

// Unchecked returns what may hide a failure in this run, such as unfinished workloads. Call it after Run, and with
// Config.KeepTasks after Close.
func (w *World) Unchecked() Unchecked {
	if w.blocked != nil {
		return Unchecked{}
	}
	u := w.unchecked
	for _, p := range w.plans {
		switch {
		case w.finishedWorkloads[p]:
		case p.node == nil:
			u.Unreached = append(u.Unreached, `the callback "`+p.name+`" of World.After`)
		default:
			u.Undone = append(u.Undone, "the end of the workload "+p.node.name+"/"+p.name)
		}
	}
	if slices.ContainsFunc(w.net.nemeses, func(n *nemesis) bool {
		return len(n.begunEpisodes) == 0 && len(n.kindsWithoutTarget) < len(n.faults.Kinds)
	}) {
		u.Unreached = append(u.Unreached, eventtext.UnreachedFaults)
	}
	return u
}

// plan identifies a node's workloads that share a name. If node is nil, it identifies callbacks of After.
type plan struct {
	node *Node
	name string
}

func (w *World) addPlan(p plan) {
	if w.finishedWorkloads == nil {
		w.finishedWorkloads = make(map[plan]bool)
	}
	if _, known := w.finishedWorkloads[p]; !known {
		w.plans, w.finishedWorkloads[p] = append(w.plans, p), false
	}
}

// panicPC is the address to which a deferred call returns during a panic. Comparing addresses is much faster than
// looking up the function of each frame.
var panicPC = func() (pc uintptr) {
	defer func() {
		var pcs [1]uintptr
		runtime.Callers(2, pcs[:])
		pc, _ = pcs[0], recover()
	}()
	panic("sim: find the address of panic")
}()

// exit ends the calling task when the World unwinds it. runtime.Goexit discards a panic that is in progress, so exit
// first records that panic.
//
//go:noinline
func (t *task) exit() {
	if !t.unwinding { // Later panics are effects of the unwinding.
		t.unwinding = true
		var pcs [64]uintptr
		stack := pcs[:runtime.Callers(2, pcs[:])]
		if at := slices.Index(stack, panicPC); at >= 0 {
			t.notePanic(append([]uintptr(nil), stack[at:]...))
		}
	}
	runtime.Goexit()
}

func (t *task) notePanic(stack []uintptr) {
	text := fmt.Sprintf("the end of a panic in %s/%s", t.env.node.name, t.name)
	if lines := frames.UnderTest(stack, 1); len(lines) > 0 {
		text += " at " + lines[0].String()
	}
	u := &t.env.world.unchecked
	u.Panics = append(u.Panics, text)
}
