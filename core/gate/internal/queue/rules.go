package queue

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/internal/duty"
)

// Of returns the starts of a job (its queued sets of workflows), and whether the job has reserved a target, a service
// that it sends load to.
func (q *Queue) Of(j *Job) (starts []*Start, hasTarget bool) {
	for _, s := range q.starts {
		if s.Job == j {
			starts = append(starts, s)
		}
	}
	return starts, slices.ContainsFunc(q.holds, func(h hold) bool { return h.job == j })
}

// Rules check at run time that jobs start in the order that the package's comment promises.
type Rules struct {
	*duty.Rules
	withoutCores []*Start // the starts that had no cores at the last check
	served       []string // groups of clients, in the order in which they last got cores
}

// inTurn is the name of the invariant under which these rules fail.
const inTurn = "in turn"

// check is called after each update. The rules are nil in production.
func (r *Rules) check(q *Queue) {
	if r == nil {
		return
	}
	for _, s := range r.withoutCores {
		if s.HoldsCores {
			r.served = append(slices.DeleteFunc(r.served, func(g string) bool { return g == s.Job.Group }), s.Job.Group)
		}
	}
	r.withoutCores = append(r.withoutCores[:0], q.starts...)
	r.withoutCores = slices.DeleteFunc(r.withoutCores, func(s *Start) bool { return s.HoldsCores })
	for _, s := range q.starts {
		if !s.hasTurn || s.mayHoldCores() {
			continue
		}
		for _, other := range q.starts {
			// A start waits because other starts come first (waitTurn), or because the cores are in use (waitRoom).
			waits := other.why == waitTurn || other.why == waitRoom
			if waits && intersect(s.Job.Datacenters, other.Job.Datacenters) {
				r.checkOrder(q, s.Job, other.Job)
			}
		}
	}
	for i, h := range q.holds {
		for _, other := range q.holds[:i] {
			if other.target == h.target && other.job != h.job && (!other.job.ShareTarget || !h.job.ShareTarget) {
				r.FailAs(inTurn, "two jobs have one target only if both share it",
					"%s is held by job %s (shares: %v) and job %s (shares: %v)",
					h.target, other.job.ID, other.job.ShareTarget, h.job.ID, h.job.ShareTarget)
			}
		}
	}
}

// checkOrder checks the order of two jobs that need the same cores: begins is about to start, and waits is left
// waiting.
func (r *Rules) checkOrder(q *Queue, begins, waits *Job) {
	if begins.Priority < waits.Priority {
		r.FailAs(inTurn, "a higher priority starts first", "job %s with priority %d starts before job %s with %d",
			begins.ID, begins.Priority, waits.ID, waits.Priority)
	}
	isEarlier := func(s *Start) bool { return s.Job.Group == waits.Group && s.Job.Order < waits.Order }
	switch {
	case begins.Priority != waits.Priority:
	case begins.Group == waits.Group:
		if begins.Order > waits.Order {
			r.FailAs(inTurn, "the jobs of a client start in the order of their acceptance",
				"job %s, number %d, starts before job %s, number %d", begins.ID, begins.Order, waits.ID, waits.Order)
		}
	case !slices.ContainsFunc(q.starts, isEarlier):
		if slices.Index(r.served, begins.Group) > slices.Index(r.served, waits.Group) {
			r.FailAs(inTurn, "the client that has waited longest for cores starts first",
				"job %s of %q starts before job %s of %q; clients last got cores in the order %q", begins.ID,
				begins.Group, waits.ID, waits.Group, r.served)
		}
	}
}
