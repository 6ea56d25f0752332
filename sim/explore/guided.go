package explore

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Guided uses random order for at least half of the runs. The other runs are mutations of earlier runs that
// showed something new: a coverage state reached for the first time, a watermark exceeded, or two events of a
// node in an order not seen before (trace.Orders). A run is kept as a Plan, which says which seeds answer which
// questions. A mutation adds one more seed for some of the questions: from some step on, for a few single
// choices, or for one kind of choice.
//
// Runs are grouped in generations of sixteen: fresh seeds first, then up to eight mutations of what was kept by
// the end of the previous generation. There are only two mutations if fresh seeds have recently shown more that
// was new, per run. So a base seed determines the same runs whatever the number of concurrent runs, and in
// another process too. But a mutated run is not determined by its seed alone: only its failure file, which
// holds its choices as any other does, or the whole campaign reproduces it. Reports mark such runs as Mutated.
// Runs of fresh seeds are the same as with Random.
//
// The runs that a campaign has kept at its end are in its Guidance, and can be passed to the next campaign
// (Campaign.Kept), possibly from several machines. That campaign runs them first and keeps those that are still
// new to it.
//
// Deprecated: use Random, which finds the same bugs in less CPU time.
var Guided = Strategy{Name: "guided", New: seeded, guided: true}

// Guidance is the result of a guided campaign for one scenario.
type Guidance struct {
	Fresh, Mutated int // number of runs
	Again          int // runs that earlier campaigns had kept, repeated to show what is already known
	// Orders is the number of pairs of events that were seen in one order or the other, as trace.Orders counts
	// them. Runs that failed do not count.
	Orders int
	// FreshNews and MutatedNews count what runs of fresh seeds and mutated runs were the first to show.
	FreshNews, MutatedNews News
	// Kept holds the runs with which a later campaign may begin (Campaign.Kept): the runs with something new
	// that are kept at the end, and the runs of earlier campaigns that were not repeated.
	Kept []Plan
}

// News counts runs that showed something new, and what that was.
type News struct {
	Runs, States, Watermarks, Orders int
}

// forRun returns the strategy for a run: the strategy of its plan, if it has one.
func (s Strategy) forRun(ran Ran) Strategy {
	if p := ran.plan; p != nil {
		s.New = func(uint64) choice.Chooser { return p.chooser() }
		s.label = s.Name + "/" + Random.Name
		if p.mutated() {
			s.label = fmt.Sprintf("%s/mutant (%v)", s.Name, p)
		}
	}
	return s
}

// Mutated reports whether the run is a mutation of a kept run. Its seed alone then gives a different run.
func (r Ran) Mutated() bool { return r.plan.mutated() }

// Describe returns one line about how much was covered, by fresh and by mutated runs, and how many runs are kept.
func (g Guidance) Describe() string {
	return fmt.Sprintf("%d orders of events; %d runs of earlier campaigns again; %d runs of fresh seeds "+
		"showed %s; %d mutated ones showed %s; %d runs are kept",
		g.Orders, g.Again, g.Fresh, g.FreshNews, g.Mutated, g.MutatedNews, len(g.Kept))
}

// String returns the numbers of new states, watermarks and orders.
func (n News) String() string {
	return fmt.Sprintf("%d states, %d watermarks and %d orders first", n.States, n.Watermarks, n.Orders)
}

// add adds the results of two campaigns. What both have seen counts as new in each.
func (g *Guidance) add(more *Guidance) *Guidance {
	if g == nil || more == nil {
		return cmp.Or(g, more)
	}
	return &Guidance{
		Fresh: g.Fresh + more.Fresh, Mutated: g.Mutated + more.Mutated, Again: g.Again + more.Again,
		Orders: max(g.Orders, more.Orders), Kept: slices.Concat(g.Kept, more.Kept),
		FreshNews: g.FreshNews.add(more.FreshNews), MutatedNews: g.MutatedNews.add(more.MutatedNews),
	}
}

func (n News) add(more News) News {
	return News{
		n.Runs + more.Runs, n.States + more.States, n.Watermarks + more.Watermarks, n.Orders + more.Orders,
	}
}
