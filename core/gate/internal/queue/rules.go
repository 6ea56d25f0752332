package queue

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/internal/duty"
)

// Of returns the starts of a job, and whether the job has a target.
func (q *Queue) Of(j *Job) (starts []*Start, hasTarget bool) {
	for _, s := range q.starts {
		if s.Job == j {
			starts = append(starts, s)
		}
	}
	return starts, slices.ContainsFunc(q.holds, func(h hold) bool { return h.job == j })
}

// Rules check the order that the package's comment promises.
type Rules struct {
	duty.Keyed
	withoutCores []*Start // at the last check
	served       []string // groups, in the order in which they last got cores
}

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
	r.withoutCores = slices.DeleteFunc(slices.Clone(q.starts), func(s *Start) bool { return s.HoldsCores })
	for _, s := range q.starts {
		if !s.hasTurn || s.mayHoldCores() {
			continue
		}
		for _, other := range q.starts {
			waits := other.why == waitTurn || other.why == waitRoom
			if waits && intersect(s.Job.Datacenters, other.Job.Datacenters) {
				r.checkOrder(q, s.Job, other.Job)
			}
		}
	}
	for i, h := range q.holds {
		r.AssertAs(inTurn, !slices.ContainsFunc(q.holds[:i], func(other hold) bool {
			return other.target == h.target && other.job != h.job && !(other.job.ShareTarget && h.job.ShareTarget)
		}), "two jobs have one target only if both share it")
	}
}

// checkOrder checks a job that has its turn while another one waits for the same cores.
func (r *Rules) checkOrder(q *Queue, begins, waits *Job) {
	r.AssertAs(inTurn, begins.Priority >= waits.Priority, "a higher priority starts first")
	isEarlier := func(s *Start) bool { return s.Job.Group == waits.Group && s.Job.Order < waits.Order }
	switch {
	case begins.Priority != waits.Priority:
	case begins.Group == waits.Group:
		r.AssertAs(inTurn, begins.Order <= waits.Order, "the jobs of a client start in the order of their acceptance")
	case !slices.ContainsFunc(q.starts, isEarlier):
		r.AssertAs(inTurn, slices.Index(r.served, begins.Group) <= slices.Index(r.served, waits.Group),
			"the client that has waited longest for cores starts first")
	}
}
