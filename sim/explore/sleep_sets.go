package explore

import (
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file implements sleep sets: Godefroid, "Partial-Order Methods for the Verification of Concurrent
// Systems", 1996. When all schedules that begin with step a have been tried, and b is tried next, a need not be
// tried after b unless b touches something that a touches: a sleeps until such a step runs. Every order of
// steps that touch each other is still tried, so every state in which the program can end is reached.
//
// What a step touched is known when the next decision is requested. Until then, and if further steps ran
// without a decision, it is overestimated, so that the search tries more, not less.

// nextReduced implements Next for a search that skips equivalent orders. It returns the index of the ready task that
// runs next. touched has what was accessed since the previous call.
func (t *tree) nextReduced(ready []choice.Ready, touched choice.Touched) int {
	if t.redundant { // this run only repeats an order that is equivalent to an earlier one
		return 0
	}
	if t.latest >= 0 { // the index of the decision whose step has just run
		d := &t.path[t.latest]
		d.steps[d.taken].touched = touched
		t.latest = -1
	}
	t.asleep = slices.DeleteFunc(t.asleep, func(s step) bool { return s.touched.Meets(touched) })
	if len(ready) == 1 {
		t.redundant = t.indexAsleep(ready[0]) >= 0
		return 0
	}
	t.depth++
	if t.depth > len(t.path) && !t.decide(ready) {
		t.redundant = true
		return 0
	}
	d := &t.path[t.depth-1]
	if d.ready != len(ready) {
		t.diverged = true
		return 0
	}
	t.latest = t.depth - 1
	t.asleep = t.asleep[:0]
	for i, s := range d.steps {
		if s.skip || i < d.taken {
			t.asleep = append(t.asleep, s)
		}
	}
	return d.taken
}

// decide adds a decision to the path. It returns false if every ready task is in the sleep set, which means that all
// continuations were tried.
func (t *tree) decide(ready []choice.Ready) bool {
	d := decision{ready: len(ready), taken: -1, steps: t.reusedSteps()}
	for i, task := range ready {
		s := step{stream: task.Stream.ID(), touched: choice.Everything}
		if at := t.indexAsleep(task); at >= 0 {
			s.touched, s.skip = t.asleep[at].touched, true
		} else if d.taken < 0 {
			d.taken = i
		}
		d.steps = append(d.steps, s)
	}
	if d.taken < 0 {
		return false
	}
	t.path = append(t.path, d)
	return true
}

// reusedSteps returns the memory of a removed decision for reuse, or nil.
func (t *tree) reusedSteps() []step {
	if len(t.path) == cap(t.path) {
		return nil
	}
	return t.path[:len(t.path)+1][len(t.path)].steps[:0]
}

func (t *tree) indexAsleep(task choice.Ready) int {
	return slices.IndexFunc(t.asleep, func(s step) bool { return s.stream == task.Stream.ID() })
}
