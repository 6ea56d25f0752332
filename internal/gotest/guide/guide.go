package guide

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// An arm is a way to plan a run. The arms share the runs by what each has found.
type arm int

const (
	blindArm  arm = iota
	pairArm       // a delay, for a pair of sites or a single one
	aimArm        // a fault at a message or a write
	longArm       // a delay above overlay.MaxStall
	arms          // the number of those above
	siteArm       // no arm of its own: its mutations are for pairArm and longArm
	corpusArm     // an entry of the corpus runs again
)

// Options say how a test is searched.
type Options struct {
	Cluster    bool // it starts nodes
	LongDelays bool // goroutines may be delayed for longer than overlay.MaxStall
	OnlyBlind  bool // no run is mutated; features are counted all the same
	Corpus     []Entry
}

const (
	openingRuns = 8  // are blind, except the quiet one
	quietRun    = 2  // the first run without delays and faults, which later ones mutate
	quietEvery  = 64 // runs, another one has other random numbers
	corpusEvery = 3  // runs, one is an entry of the corpus while there are any
	maxLag      = 64
)

// A Guide plans the runs of one test. It is not safe for concurrent use.
//
// Runs end in any order, but a plan must not depend on that. So each is made from the results of all runs before a
// horizon, which follows from its index, and of no later ones.
type Guide struct {
	options Options
	stored  []Entry // of the corpus, that have not been planned
	planned int
	learned int          // runs before this one have been learned from
	open    map[int]*run // the others, by index
	made    map[string]bool

	costs   map[Feature]int // of the simplest plan that has had a feature
	usual   map[Feature]int // how often a run without delays and faults has had it, at most
	orders  map[uint64]bool // of the runs without random delays
	pools   [arms]pool
	yield   [arms]float64 // the recent part of its runs that had a new feature
	credit  [arms]float64
	kept    []Entry
	novelty Novelty
}

type run struct {
	plan     Plan
	arm      arm
	weight   float64      // of the mutation that it is
	stored   *Entry       // that it repeats
	observed *Observation // nil: it has not ended
}

// New returns a guide that has planned no run.
func New(o Options) *Guide {
	g := &Guide{
		options: o, open: map[int]*run{}, made: map[string]bool{}, costs: map[Feature]int{}, usual: map[Feature]int{},
		orders: map[uint64]bool{},
	}
	if !o.OnlyBlind {
		g.stored = slices.DeleteFunc(slices.Clone(o.Corpus), func(e Entry) bool {
			return e.hasLongDelay() && !o.LongDelays
		})
	}
	for a := range g.yield {
		g.yield[a] = 0.5
	}
	return g
}

// horizon returns the number of runs from which the one with an index is planned. The others may run beside it.
func horizon(index int) int {
	if index < openingRuns {
		return 0
	}
	return index - min(3+index/8, maxLag)
}

// Ready reports whether the runs have ended from which the next one is planned.
func (g *Guide) Ready() bool {
	for ; g.learned < horizon(g.planned); g.learned++ {
		r := g.open[g.learned]
		if r.observed == nil {
			return false
		}
		g.learn(r)
		delete(g.open, g.learned)
	}
	return true
}

// Next plans the next run, which has a seed, and returns its index. The guide must be Ready.
func (g *Guide) Next(seed uint64) (index int, p Plan) {
	index = g.planned
	r := g.plan(index, seed)
	g.planned++
	g.open[index] = r
	if !r.plan.Blind() {
		g.made[r.plan.runID()] = true
	}
	return index, r.plan
}

// Ended takes the result of a run.
func (g *Guide) Ended(index int, o Observation) { g.open[index].observed = &o }

// Finish learns from the last runs. No more are planned.
func (g *Guide) Finish() {
	for ; g.learned < g.planned && g.open[g.learned].observed != nil; g.learned++ {
		g.learn(g.open[g.learned])
		delete(g.open, g.learned)
	}
}

// Quiet returns how many runs in a row have had nothing new, of those that were learned from.
func (g *Guide) Quiet() int { return g.learned - g.novelty.Last }

// Novelty returns when features were new.
func (g *Guide) Novelty() Novelty { return Novelty{}.Plus(g.novelty) }

// Corpus returns the runs that had something new, and the stored ones that have not run again.
func (g *Guide) Corpus() []Entry {
	entries := slices.Concat(g.kept, g.stored)
	for index := g.learned; index < g.planned; index++ {
		if e := g.open[index].stored; e != nil {
			entries = append(entries, *e)
		}
	}
	return minimize(entries)
}

func (g *Guide) plan(index int, seed uint64) *run {
	blind := &run{plan: Plan{Seed: seed}}
	switch {
	case g.options.OnlyBlind:
		return blind
	case index%quietEvery == quietRun:
		return &run{plan: Plan{Seed: seed, Quiet: true}, arm: pairArm}
	case index%corpusEvery == 1 && len(g.stored) > 0:
		e := g.stored[0]
		g.stored = g.stored[1:]
		return &run{plan: e.Plan, arm: corpusArm, weight: 1, stored: &e}
	case index < openingRuns:
		return blind
	}
	a := g.nextArm()
	if a == blindArm {
		return blind
	}
	shortest, longest := overlay.Yield, overlay.MaxStall
	if a == longArm {
		shortest, longest = overlay.MaxStall+1, overlay.MaxLongStall
	}
	random, pool := rand.New(rand.NewPCG(seed, 0)), &g.pools[a]
	for range 8 {
		c := pool.pick(random)
		p := pool.try(c, random, shortest, longest)
		if !g.made[p.runID()] {
			return &run{plan: p, arm: a, weight: c.weight}
		}
	}
	return blind
}

// share returns the weight of an arm among the others.
func (g *Guide) share(a arm) float64 {
	shares := [arms]float64{blindArm: 1, pairArm: 4, aimArm: 2, longArm: 2}
	if g.options.Cluster { // more of their bugs need faults than delays
		shares[pairArm] = 0.5
	}
	share := shares[a] * (0.5 + g.yield[a])
	switch {
	case a == blindArm:
		return share
	case len(g.pools[a].candidates) == 0:
		return 0
	case !g.pools[a].hasUntried():
		return share / 4
	}
	return share
}

// nextArm returns the arm that is furthest behind its share.
func (g *Guide) nextArm() arm {
	best, total := blindArm, 0.0
	for a := range arms {
		share := g.share(a)
		g.credit[a] += share
		total += share
		if share > 0 && g.credit[a] > g.credit[best] {
			best = a
		}
	}
	g.credit[best] -= total
	return best
}

// learn takes the features and the mutations of the run g.learned.
func (g *Guide) learn(r *run) {
	o, cost := r.observed, r.plan.cost()
	deviation, repeated := g.deviation(r.plan, o.mutations), g.orders[o.order]
	if r.plan.Quiet && o.order != 0 {
		g.orders[o.order] = true
	}
	for _, m := range o.mutations {
		if repeated {
			m.weight *= repeatedWeight
		}
		if cost == 0 {
			g.usual[m.feature] = max(g.usual[m.feature], m.times)
		}
		g.consider(m, r, deviation)
	}
	var fresh []Feature // new, or reached by a simpler plan than before
	novel := 0
	for _, f := range o.features {
		before, known := g.costs[f]
		if !known {
			novel++
		}
		if !known || cost < before {
			g.costs[f], fresh = cost, append(fresh, f)
		}
	}
	g.novelty.Add(g.learned, novel)
	if r.arm < arms {
		g.yield[r.arm] += (float64(min(novel, 1)) - g.yield[r.arm]) / 8
	}
	if len(fresh) > 0 && !g.options.OnlyBlind {
		g.kept = append(g.kept, Entry{r.plan, fresh[:min(len(fresh), maxFeatures)]})
		if len(g.kept) > 4*maxEntries {
			g.kept = minimize(g.kept)
		}
	}
}

// maxRareTimes is how often a run may have a feature that counts as rare.
const maxRareTimes = 4

// deviates reports whether the latest fault of a run has brought a rare trigger about, or has repeated it.
func (g *Guide) deviates(m mutation) bool {
	return m.arm == aimArm && m.follows && m.times > g.usual[m.feature] && g.usual[m.feature] < maxRareTimes
}

// deviation returns a hash of how a run differs from a quiet one, whatever its seed: by its delays, and by what its
// faults have brought about. Many faults have the same effect, such as all crashes during one request: what has been
// tried after one of them counts as tried after the others.
func (g *Guide) deviation(p Plan, mutations []mutation) (hash uint64) {
	for _, d := range p.Delays {
		hash += choice.Mix(uint64(d.Goroutine), uint64(d.Point))
	}
	for _, m := range mutations {
		if g.deviates(m) {
			hash += choice.Mix(uint64(m.feature), 0) // in any order
		}
	}
	return hash
}

// bearing estimates how much a mutation owes to the change of its run, up to about 1. simplest says that no simpler
// run has offered it.
func (g *Guide) bearing(m mutation, r *run, simplest bool) float64 {
	bearing := max(m.nearness, unrelatedWeight)
	if g.deviates(m) { // a retry is as rare as what it repeats
		bearing = rarity(max(g.usual[m.feature], m.times-m.trigger.Before)) / rarity(m.times)
	}
	switch newCode := g.usual[m.code[0]] == 0 || g.usual[m.code[1]] == 0; {
	case newCode && simplest:
		return 1
	case newCode:
		bearing = max(bearing, 1)
	}
	parent := min(r.weight, 1) // to the power of 3/4, so that a long chain of changes fades slowly
	return bearing * depthWeight * math.Sqrt(parent*math.Sqrt(parent))
}

// consider makes a mutation a candidate if no simpler run has offered it, or if it depends on the change of its run.
func (g *Guide) consider(m mutation, r *run, deviation uint64) {
	parent := r.plan
	before, known := g.costs[m.feature]
	simplest := !known || parent.cost() < before || parent.cost() == 0
	if g.options.OnlyBlind || !simplest && !m.follows {
		return
	}
	if parent.depth() > 0 {
		m.weight *= g.bearing(m, r, simplest)
	}
	if !parent.Quiet {
		m.weight *= blindWeight
	}
	add := func(a arm, m mutation) { g.pools[a].add(newCandidate(m, parent, deviation)) }
	switch m.arm {
	case aimArm:
		for kind := range m.trigger.Kinds {
			ofKind := m
			ofKind.kind, ofKind.weight = kind, m.weight*m.trigger.KindWeight(kind)
			add(aimArm, ofKind)
		}
		return
	case pairArm:
		add(pairArm, m)
		return
	case siteArm:
		add(pairArm, m)
	default:
	}
	if g.options.LongDelays {
		if m.arm == siteArm { // it races with timeouts, which make no pairs, and guard frequent sites as well
			m.weight = m.longWeight
		}
		m.weight /= float64(1 + 4*parent.cost())
		add(longArm, m)
	}
}
