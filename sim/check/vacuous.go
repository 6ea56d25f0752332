package check

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/sim"
)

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
