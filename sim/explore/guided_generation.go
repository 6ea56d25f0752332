package explore

import (
	"math/rand/v2"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// The fresh seeds of a generation run first: meanwhile, the runs of the previous generation can end. At least half of
// a generation has fresh seeds, and all but two runs do if fresh seeds have recently found more than mutations.
const (
	generation = 16
	minFresh   = generation / 2
	minMutated = 2 // minimum number of mutated runs in a generation
	recentRuns = 4 * generation
)

type orderSet = trace.OrderSet

// guide is the guidance of one scenario during the campaign. It is guarded by the dispatcher's lock.
type guide struct {
	earlier  []Plan // runs kept by earlier campaigns, which run first
	corpus   corpus
	planned  int
	ended    map[int]runCoverage // runs that have ended and are not in the corpus yet
	examined int                 // number of runs, from the first, that the corpus has examined
	recent   []worthOfRun        // the scores of the latest examined runs
	fresh    int                 // number of fresh seeds in this generation
	sums     Guidance
}

// runCoverage is what a run showed.
type runCoverage struct {
	plan    Plan
	outcome Outcome
	orders  *orderSet
}

// worthOfRun is the score of what a run was the first to show.
type worthOfRun struct {
	mutated bool
	worth   int
}

func newGuide(before []Plan) *guide {
	return &guide{
		earlier: before,
		corpus:  corpus{reached: map[string]bool{}, watermarks: map[string]int64{}},
		ended:   map[int]runCoverage{},
	}
}

// ready reports whether the next run can be planned. A mutation needs the results of all previous generations.
func (g *guide) ready() bool {
	begin := g.planned / generation * generation
	return g.planned-begin < minFresh || g.endedBefore(begin)
}

func (g *guide) endedBefore(begin int) bool {
	for i := g.examined; i < begin; i++ {
		if _, ok := g.ended[i]; !ok {
			return false
		}
	}
	return true
}

// next plans the next run, with the given seed. The guide must be ready.
func (g *guide) next(seed uint64) Plan {
	index := g.planned
	g.planned++
	place := index % generation
	if place == minFresh { // not earlier: the plan must not depend on which run ended first
		g.examine(index - place)
		g.fresh = g.freshShare()
	}
	if index < len(g.earlier) {
		return g.earlier[index]
	}
	if place < minFresh || place < g.fresh || len(g.corpus.runs) == 0 {
		return planOfSeed(seed)
	}
	random := rand.New(rand.NewPCG(seed, 0x901de))
	return g.corpus.draw(random).mutate(seed, random)
}

// freshShare returns how many runs of a generation get fresh seeds: half if mutated runs have found as much per run,
// otherwise nearly all. It is half, too, if neither finds anything new.
func (g *guide) freshShare() int {
	var runs, worth [2]int
	for _, p := range g.recent {
		group := 0
		if p.mutated {
			group = 1
		}
		runs[group]++
		worth[group] += p.worth
	}
	if worth[1]*runs[0] < worth[0]*runs[1] {
		return generation - minMutated
	}
	return minFresh
}

// record records a run that has ended.
func (g *guide) record(ran Ran, chooser choice.Chooser) {
	o := ran.Outcome
	s := runCoverage{plan: ran.plan, outcome: Outcome{
		Failure: o.Failure, Steps: o.Steps, Reached: o.Reached, Watermarks: o.Watermarks, SiteFaults: o.SiteFaults,
	}}
	if covering, ok := chooser.(Covering); ok {
		s.orders = covering.Orders().Set()
	}
	g.ended[ran.Index] = s
}

// examine adds all runs before the given index to the corpus, in order.
func (g *guide) examine(before int) {
	for ; g.examined < before; g.examined++ {
		s, ok := g.ended[g.examined]
		if !ok {
			return
		}
		delete(g.ended, g.examined)
		var n News
		if s.outcome.Failure == nil {
			n = g.corpus.add(s, g.examined)
		}
		if g.examined < len(g.earlier) { // a run kept by an earlier campaign: its coverage does not count as new
			g.sums.Again++
			continue
		}
		runs, sum := &g.sums.Fresh, &g.sums.FreshNews
		if s.plan.mutated() {
			runs, sum = &g.sums.Mutated, &g.sums.MutatedNews
		}
		*runs++
		*sum = sum.add(n)
		g.recent = append(g.recent, worthOfRun{s.plan.mutated(), n.worth()})
		g.recent = g.recent[max(0, len(g.recent)-recentRuns):]
	}
}

// orders returns the number of event orders that the corpus has seen.
func (g *guide) orders() int { return g.corpus.orders.Len() }

// report returns the guidance that results from the first runs, and from no others.
func (g *guide) report(runs int) *Guidance {
	if g == nil {
		return nil
	}
	g.examine(runs)
	sums := g.sums
	sums.Orders, sums.Kept = g.orders(), g.kept()
	return &sums
}

// kept returns the runs of the corpus, and the runs of earlier campaigns that it has not examined.
func (g *guide) kept() []Plan {
	var plans []Plan
	for _, k := range g.corpus.runs {
		plans = append(plans, k.plan)
	}
	return append(plans, g.earlier[min(g.examined, len(g.earlier)):]...)
}
