package explore

import (
	"errors"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// tree visits all schedules of a program, depth first. As a chooser it follows one path; advance moves to the
// next. Choices that do not concern the order of tasks get the default answer.
type tree struct {
	raceModeChooser // makes the choices that do not concern the order of tasks

	path     []decision // the decisions of the current run; deeper decisions are not known yet
	depth    int        // number of decisions of path that this run has made
	diverged bool       // this run did not follow path, so the body is not deterministic

	reduce    bool   // whether to skip equivalent orders, by partial-order reduction with sleep sets
	asleep    []step // the sleep set: steps that need not be tried now
	latest    int    // index of the decision whose step is running, or -1
	redundant bool   // this run differs from an earlier one only in an order that does not matter
}

// decision is a moment at which two or more tasks were ready.
type decision struct {
	ready int    // the number of ready tasks
	taken int    // the index of the task that the current path runs
	steps []step // the next steps of the ready tasks, in their order; only in a reduced search
}

// step is the next step of a task.
type step struct {
	stream  uint64         // identifies the task
	touched choice.Touched // what the step accesses; choice.Everything until the step has run
	skip    bool           // the step was in the sleep set when the decision was reached
}

// Picker returns the tree itself.
func (t *tree) Picker() choice.Picker { return t }

// begin prepares the tree for a run of its path.
func (t *tree) begin() {
	t.depth, t.diverged, t.redundant, t.latest = 0, false, false, -1
	t.asleep = t.asleep[:0]
}

// Next follows the path, and takes the first branch beyond its end.
func (t *tree) Next(ready []choice.Ready, touched choice.Touched) int {
	if t.reduce {
		return t.nextReduced(ready, touched)
	}
	if len(ready) == 1 {
		return 0
	}
	t.depth++
	if t.depth > len(t.path) {
		t.path = append(t.path, decision{ready: len(ready)})
		return 0
	}
	d := &t.path[t.depth-1]
	t.diverged = t.diverged || d.ready != len(ready)
	return d.taken
}

// advance moves to the next path, and reports whether there is one.
func (t *tree) advance() bool {
	for len(t.path) > 0 {
		d := &t.path[len(t.path)-1]
		for d.taken++; d.taken < d.ready; d.taken++ {
			if d.steps == nil || !d.steps[d.taken].skip {
				return true
			}
		}
		t.path = t.path[:len(t.path)-1]
	}
	return false
}

// covered returns the share of the tree that lies before the path, assuming that the branches of a decision
// have equal size.
func (t *tree) covered() float64 {
	share, width := 0.0, 1.0
	for _, d := range t.path {
		width /= float64(d.ready)
		share += float64(width * float64(d.taken))
	}
	return share
}

var errDiverged = errors.New("not deterministic: the same choices led to another number of ready tasks")
