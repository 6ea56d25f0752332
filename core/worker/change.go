package worker

import (
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// changes passes the changes of an attempt's plan from the worker's task that manages attempts to the load engine. In
// return, the engine reports which changes it has applied, and the attempt's entries carry that report to the gate.
type changes struct {
	offered  atomic.Pointer[[]load.Change]  // all changes that the worker has received
	followed atomic.Pointer[stats.Followed] // how many of the changes the engine knows, and since when
	learned  []learned                      // The engine's task owns it until the engine has returned.
}

// learned is a moment at which an engine learned of changes.
type learned struct {
	elapsed time.Duration // elapsed time of the plan
	next    uint64        // the engine's position in the plan
}

// offer stores the list of all changes so far if it is longer than the known list: requests may arrive out of order.
func (c *changes) offer(all []load.Change) {
	if known := c.offered.Load(); known == nil || len(all) > len(*known) {
		c.offered.Store(&all)
	}
}

// followChanges implements load.Assignment.Changes. It returns all changes so far, and records that the engine knows
// them from arrival number next on.
func (a *attempt) followChanges(next uint64) []load.Change {
	c := &a.changes
	all := *c.offered.Load()
	if n := uint32(len(all)); n > c.knownChanges().Changes {
		c.followed.Store(&stats.Followed{Changes: n, From: next})
		c.learned = append(c.learned, learned{a.run.Elapsed + a.planClock.Now().Sub(a.began), next})
	}
	return all
}

// maxCatchUp is how far an engine may be ahead of a changed plan before its wait for the plan counts as missed load.
const maxCatchUp = time.Second

// displaced returns how many arrivals of a plan were not sent at their time because the engine learned of a change
// late, and had already used their sequence numbers for load that the change removed. For example, an engine that
// misses 10 s of a pause also resumes 10 s late.
func (c *changes) displaced(plan load.Plan) (n uint64) {
	counted := uint64(0)
	for _, at := range c.learned {
		from, to := max(plan.Due(at.elapsed+maxCatchUp), counted), min(at.next, plan.Arrivals())
		if from < to {
			n, counted = n+to-from, to
		}
	}
	return n
}

func (c *changes) knownChanges() stats.Followed {
	if f := c.followed.Load(); f != nil {
		return *f
	}
	return stats.Followed{}
}

// followedPlan returns the plan as the engine knows it, and how many of its arrivals belong to this attempt.
func (a *attempt) followedPlan() (plan load.Plan, planned uint64) {
	plan = a.run.Plan
	first := plan.Before(a.run.Elapsed)
	plan.Changes = (*a.changes.offered.Load())[:max(len(plan.Changes), int(a.changes.knownChanges().Changes))]
	return plan, max(plan.Arrivals(), first) - first
}
