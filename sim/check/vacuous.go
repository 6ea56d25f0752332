package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// vacuousChecks describes the checks that had nothing to judge, for explore.Outcome.Vacuous. Histories that share a
// name are listed only if none of them has a response. The caller holds the lock.
func (r *Run) vacuousChecks() (checks []string) {
	for _, name := range r.silentHistories {
		if !slices.Contains(r.responded, name) {
			checks = append(checks, fmt.Sprintf("the history %q has no response", name))
		}
	}
	if r.invariantAddedLate {
		checks = append(checks, "an invariant was added after the last step")
	}
	return checks
}

// addUnchecked copies the result of World.Unchecked of each World into the outcome's fields of the same names. They
// describe what may hide a failure: workloads that have not returned (Undone), tasks that were stopped during a panic
// (Panics), callbacks and faults that were never due (Unreached), calls of Env.Rand (Random), and the line at which
// test code shares memory without synchronization (SharedAt). The Worlds must be closed.
func (r *Run) addUnchecked(o *explore.Outcome) {
	for _, w := range r.worlds {
		u := w.Unchecked()
		o.Undone, o.Panics = append(o.Undone, u.Undone...), append(o.Panics, u.Panics...)
		o.Unreached = append(o.Unreached, u.Unreached...)
		o.Random, o.SharedAt = o.Random || u.Random, cmp.Or(o.SharedAt, u.SharedAt)
	}
}
