package check

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// noteHistory notes whether a history has a response. Without one, it is linearizable for any model.
func (r *Run) noteHistory(name string, h *History) {
	h.mu.Lock()
	hasResponse := slices.ContainsFunc(h.calls, func(op *Operation) bool { return op.Ending == trace.Returned })
	h.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if hasResponse {
		r.responded = append(r.responded, name)
	} else {
		r.silent = append(r.silent, name)
	}
}

// vacuousChecks returns explore.Outcome.Vacuous. Several histories may share a name. The caller holds the lock.
func (r *Run) vacuousChecks() (checks []string) {
	for _, name := range r.silent {
		if !slices.Contains(r.responded, name) {
			checks = append(checks, fmt.Sprintf("the history %q has no response", name))
		}
	}
	if r.heldLate {
		checks = append(checks, "an invariant was added after the last step")
	}
	return checks
}

// unchecked combines what the closed Worlds have left open.
func (r *Run) unchecked() (all sim.Unchecked) {
	for _, w := range r.worlds {
		u := w.Unchecked()
		all.Undone, all.Panics = append(all.Undone, u.Undone...), append(all.Panics, u.Panics...)
		all.Random = all.Random || u.Random
	}
	return all
}
