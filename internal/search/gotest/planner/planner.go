package planner

import (
	"math/rand/v2"
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// An arm is a way to plan a run, as in a multi-armed bandit: arms whose runs find new features (call sites, races,
// messages and the like) get more runs.
type arm int

const (
	blindArm      arm = iota // lets the seed draw all delays and faults
	pairArm                  // adds a delay, for a pair of racing call sites or for a single site
	aimArm                   // adds a fault at a message or a write
	longArm                  // adds a delay above overlay.MaxStall
	deadlineArm              // adds a delay until a timer fires, or continues a run that has one
	dependencyArm            // adds a delay within a dependency, or continues a run that has one
	libraryArm               // delays a goroutine of the standard library at an object that the module shares
	burstArm                 // adds many delays at once (a burst), in a test with many races
	busyArm                  // preempts goroutines at random, as a busy machine does
	startArm                 // interrupts the first start of a node
	holdArm                  // holds goroutines at many places in the source, and begins faults meanwhile
	arms                     // the number of arms
	siteArm                  // not an arm: it labels delays at a single site, which pairArm and longArm try
	corpusArm                // An entry of the corpus runs again.
)

// mayBeExtended reports whether later runs may mutate the runs of an arm, which means to repeat one with a further
// delay or fault. Some arms make too many changes for that.
func (a arm) mayBeExtended() bool { return a != burstArm && a != holdArm }

// Options say how a test is searched.
type Options struct {
	Cluster    bool // the test starts nodes
	Group      bool // the test consists of several tests in one process
	LongDelays bool // goroutines may be delayed for longer than overlay.MaxStall
	OnlyBlind  bool // no run is mutated; features are still counted
	Corpus     []Entry
	Held       Held // the holds of earlier searches, from the corpus
	// Busy imitates a busy machine: most runs get delays of up to MaxBusyStall. Points is the number of points in a run
	// without delays.
	Busy   bool
	Points uint64
	// Planner, if it is set, makes all plans.
	Planner func(seed uint64) Plan
	// Bursts allows runs with many aimed delays if the test has many races. These runs prefer the call sites in Folder,
	// which has the test's package, to other sites below Module.
	Bursts         bool
	Module, Folder string
}

const (
	openingRuns = 8  // the number of runs at the start that use blindArm, apart from quietRun
	quietRun    = 2  // index of the first quiet run, which has no delays or faults; later runs mutate it
	quietEvery  = 64 // One run in this many is a quiet run with other random numbers.
	corpusEvery = 3  // One run in this many is an entry of the corpus, while there are any.
	maxLag      = 64 // At most this many runs are planned before the result of the first of them is known.
	maxRedraws  = 8  // After drawing this many plans that have all run before, plan a blind run instead.
)

// A Planner plans the runs of one test. It is not safe for concurrent use.
//
// Runs end in any order, but a plan must not depend on that. So each plan uses the results of exactly the runs before
// a horizon, which is computed from the index of the planned run.
type Planner struct {
	options Options
	stored  []Entry // the entries of the corpus that have not been planned yet
	planned int
	learned int             // the number of runs, from the first, whose results have been learned
	open    map[int]*run    // the planned runs that have not been learned yet, by index
	made    map[uint64]bool // the IDs of the plans made so far, so that none is made twice

	costs    map[Feature]int // the cost of the simplest plan that has had a feature
	baseline map[Feature]int // the most times that a run without delays and faults has had a feature
	orders   map[uint64]bool // the orders of goroutines in the runs without random delays
	kept     []Entry         // the new entries for the corpus
	novelty  Novelty

	usesWorkload bool   // a run has used a ready-made workload of package cluster
	bursts       bursts // the state of burstArm
	places       places // the state of holdArm
	starts       []Plan // the plans of startArm that have not run
	pools        [arms]pool
	reward       [arms]float64 // the moving average of the fraction of an arm's runs that had a new feature
	tolerance    float64       // moving average of the fraction of deadlineArm's runs whose timeout the test tolerated

	turns, blindTurns roundRobin // see nextArm
}

type run struct {
	plan     Plan
	arm      arm
	weight   float64      // the weight of the mutation that the run tries
	stored   *Entry       // the entry of the corpus that the run repeats
	observed *Observation // nil until the run has ended
}

// New returns a planner that has planned no run.
func New(o Options) *Planner {
	g := &Planner{
		options: o, open: map[int]*run{}, made: map[uint64]bool{}, costs: map[Feature]int{},
		baseline: map[Feature]int{}, orders: map[uint64]bool{}, tolerance: 1,
		bursts: bursts{usual: map[uint64]bool{}, tries: map[Feature]int{}},
		places: places{stored: o.Held, byName: map[nodes.Place]*heldPlace{}},
	}
	if !o.OnlyBlind {
		g.stored = slices.DeleteFunc(slices.Clone(o.Corpus), func(e Entry) bool {
			return e.hasLongDelay() && !o.LongDelays
		})
	}
	for a := range g.reward {
		g.reward[a] = initialReward
	}
	return g
}

// horizon returns how many of the first runs must have ended before run index is planned. Later runs may overlap it.
func horizon(index int) int {
	if index < openingRuns {
		return 0
	}
	return index - min(3+index/8, maxLag)
}

// Ready reports whether all runs whose results the next plan needs have ended.
func (g *Planner) Ready() bool {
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

// Next plans the next run, which has a seed, and returns its index. The planner must be Ready.
func (g *Planner) Next(seed uint64) (index int, p Plan) {
	index = g.planned
	r := g.plan(index, seed)
	g.planned++
	g.open[index] = r
	// A Final plan is a plan from whose run the planner learns nothing.
	if !r.plan.IsSeedOnly() && !r.plan.Final() && r.arm.mayBeExtended() {
		remember(g.made, r.plan.runID())
	}
	return index, r.plan
}

// maxRemembered bounds the hashes that a planner keeps of individual runs, so that its memory does not grow with the
// number of runs.
const maxRemembered = 1 << 14

// remember adds a hash to a set. It clears the set when that is full.
func remember(set map[uint64]bool, hash uint64) {
	if len(set) == maxRemembered {
		clear(set)
	}
	set[hash] = true
}

// Ended takes the result of a run.
func (g *Planner) Ended(index int, o Observation) { g.open[index].observed = &o }

// Finish learns from the last runs. No more are planned.
func (g *Planner) Finish() {
	for ; g.learned < g.planned && g.open[g.learned].observed != nil; g.learned++ {
		g.learn(g.open[g.learned])
		delete(g.open, g.learned)
	}
}

// Quiet returns how many of the latest learned runs in a row have had no new feature.
func (g *Planner) Quiet() int { return g.learned - g.novelty.Last }

// Novelty returns when features were new.
func (g *Planner) Novelty() Novelty { return Novelty{}.Plus(g.novelty) }

// Places returns at how many places in the source the holds have stopped goroutines.
func (g *Planner) Places() PlaceCounts { return g.places.counts() }

// Held returns the holds of this search and of the earlier ones, for the corpus.
func (g *Planner) Held() Held { return g.places.held() }

// Corpus returns the runs that had something new, and the stored entries that have not run again.
func (g *Planner) Corpus() []Entry {
	entries := slices.Concat(g.kept, g.stored)
	for index := g.learned; index < g.planned; index++ {
		if e := g.open[index].stored; e != nil {
			entries = append(entries, *e)
		}
	}
	return minimize(entries)
}

func (g *Planner) plan(index int, seed uint64) *run {
	blind := &run{plan: Plan{Seed: seed}}
	switch {
	case g.options.Planner != nil:
		return &run{plan: g.options.Planner(seed)}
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
	a, random := g.nextArm(), rand.New(rand.NewPCG(seed, 0))
	pool, shortest, longest := &g.pools[a], overlay.Yield, overlay.MaxStall
	switch a {
	case blindArm:
		return blind
	case burstArm:
		return &run{plan: g.bursts.next(random), arm: a}
	case holdArm:
		return &run{plan: Plan{Seed: seed, Holds: g.places.plan(random)}, arm: a}
	case busyArm:
		return &run{plan: busyPlan(seed, g.options.Points, random), arm: a}
	case startArm:
		p := g.starts[0]
		g.starts = g.starts[1:]
		return &run{plan: p, arm: a}
	case longArm:
		shortest, longest = overlay.MaxStall+1, MaxBusyStall
		if g.options.LongDelays {
			longest = overlay.MaxLongStall
		}
	default:
	}
	for range maxRedraws {
		c := pool.pick(random)
		p := pool.try(c, random, shortest, longest)
		if !g.made[p.runID()] {
			return &run{plan: p, arm: a, weight: c.weight}
		}
	}
	return blind
}

// armWeight returns the weight of an arm among the others.
func (g *Planner) armWeight(a arm) float64 {
	weight := armWeights[a]
	switch {
	case (a == pairArm || a == dependencyArm) && g.options.Cluster:
		weight *= clusterDelayWeight
	case (a == blindArm || a == holdArm) && g.usesWorkload:
		weight *= workloadBlindWeight
	case a == longArm && g.options.Busy:
		weight *= busyLongWeight
	case a == libraryArm && g.options.Group:
		weight *= groupLibraryWeight
	case a == deadlineArm:
		weight = float64(weight * max(g.tolerance, minTolerance))
	}
	weight = float64(weight * (initialReward + g.reward[a]))
	switch {
	case a == blindArm, a == burstArm && g.bursts.available(g.planned), a == startArm && len(g.starts) > 0,
		a == busyArm && g.options.Busy && !g.options.Cluster, a == holdArm && len(g.places.all) > 0:
		return weight
	case len(g.pools[a].candidates) == 0:
		return 0
	case !g.pools[a].hasUntried():
		return weight * exhaustedWeight
	}
	return weight
}

// nextArm returns the arm of the next run. deadlineArm and dependencyArm take their runs from the share of blindArm, so
// that they do not postpone the aimed runs of the module's own code.
func (g *Planner) nextArm() arm {
	a := g.turns.next(g.armWeight,
		blindArm, pairArm, aimArm, longArm, burstArm, busyArm, startArm, holdArm, libraryArm)
	if a != blindArm {
		return a
	}
	return g.blindTurns.next(g.armWeight, blindArm, dependencyArm, deadlineArm)
}

// roundRobin is the state of a smooth weighted round-robin: how far each arm is behind its share.
type roundRobin [arms]float64

// next returns the arm that is furthest behind. The first arm of among must have a weight above 0.
func (credit *roundRobin) next(weightOf func(arm) float64, among ...arm) arm {
	best, total := among[0], 0.0
	for _, a := range among {
		weight := weightOf(a)
		credit[a] += weight
		total += weight
		if weight > 0 && credit[a] > credit[best] {
			best = a
		}
	}
	credit[best] -= total
	return best
}
