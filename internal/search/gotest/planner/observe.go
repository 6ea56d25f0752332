package planner

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A Feature is the hash of something that a run has seen, such as a call site, a pair of sites that race, or a fault
// that had an effect.
type Feature uint32

// The kinds of features.
const (
	siteFeature = iota
	pairFeature
	triggerFeature
	assertionFeature
	faultFeature
	deadlineFeature
)

func featureOf(kind int, hash uint64) Feature { return Feature(choice.Mix(uint64(kind), hash)) }

// An Observation is what a Planner needs to know of a run. The zero value stands for a run without a result.
type Observation struct {
	features  []Feature
	mutations []mutation
	races     []mutation                  // the races that a burst, a run with many aimed delays, can reverse
	starts    []nodes.Trigger             // the first start of each node
	places    nodes.Trigger               // a pseudo-trigger that lists the lines at which goroutines can be held
	order     uint64                      // a hash of the order in which goroutines ran; 0: not known
	workload  bool                        // a ready-made workload has asked for its faults
	held      bool                        // a goroutine was delayed until a timer fired
	stacks    map[Feature][]overlay.Frame // a stack for each site, if Plan.NeedsEvents is true
}

// A mutation is a delay or a fault that can be added to the plan of a run. A delay is aimed at a call site, or at a
// pair of call sites that race. A fault is aimed at a trigger, such as a message or a write.
type mutation struct {
	feature Feature // the pair, site or trigger
	arm     arm     // the way of planning a run that the mutation belongs to
	weight  float64 // up to 1; high for what is rare
	// followsChange says that the mutation comes after the latest change of the run's plan, and depends on that change.
	followsChange bool
	proximity     float64    // up to 1; high for a delay that comes right after that change
	sitePair      [2]Feature // the mutation's two sites, or its trigger twice
	longWeight    float64    // for a site, the weight of a long delay there
	times         int        // how often the run had the feature
	places        []place    // for a delay: some of the points at which the run had the feature
	seen          int        // the number of points from which places were sampled
	trigger       nodes.Trigger
	kind          int // the kind of the fault, as an index in trigger.Kinds

	inDependency bool // its sites are lines of dependencies
	inLibrary    bool // it delays a goroutine of the standard library
	onPath       bool // its first access is to a file
	handoff      bool // one of its accesses waits for the other, such as a receive for a close
}

// A place is a point at which a goroutine can be delayed. The visits of a run are its recorded operations.
type place struct {
	goroutine, point uint32
	minDelay         overlay.Kind // the shortest delay that lets the other goroutine overtake this goroutine
	from, to         int32        // the positions of the two accesses among the visits
}

// sameDelay reports whether two places lead to the same delay.
func (p place) sameDelay(other place) bool {
	return p.goroutine == other.goroutine && p.point == other.point && p.minDelay == other.minDelay
}

// Observe finds the features of a run, and its mutations. A run that has failed has no mutations, because most mutated
// runs would only fail again.
//
// Two kinds of triggers only carry data, and give no mutations. A trigger with Places lists the lines at which
// goroutines can be held. A trigger with Operations stands for the first start of a node, and counts its disk
// operations. For any other trigger, Times counts its events, and Before counts the events that preceded the plan's
// latest aimed fault (the last of Plan.Aims).
func Observe(p Plan, r overlay.Result, triggers []nodes.Trigger) Observation {
	var o Observation
	// A Final plan is a plan from whose run the planner learns nothing. How far a run gets before its time limit
	// depends on the machine.
	if p.Final() || r.TimedOut {
		return o
	}
	o.held = slices.ContainsFunc(r.Delays, func(d overlay.Taken) bool { return d.Kind == overlay.Deadline })
	if o.held != p.hasDeadline() { // A mutation of the plan would not repeat this run.
		return o
	}
	o.mutations, o.order = findRaces(p, r, moduleSite), r.Order
	o.races = burstRaces(p, r, o.mutations)
	if p.needsEvents {
		o.stacks = stacksOf(r)
	}
	// The cost of a plan rates how hard its failure would be to shrink. Looking for races in dependencies is slow, so
	// do it only for the simplest plans, and for plans that already have a delay in a dependency.
	if p.InDependency || p.cost() == 0 {
		for _, m := range findRaces(p, r, dependencySite) {
			m.inDependency = true
			o.mutations = append(o.mutations, m)
		}
	}
	if p.cost() == 0 {
		o.mutations = append(o.mutations, libraryRaces(p, r)...)
	}
	for _, t := range triggers {
		o.workload = o.workload || t.OfWorkload
		if t.Places != nil {
			o.places = t
			continue
		}
		if t.Operations > 0 {
			o.starts = append(o.starts, t)
			continue
		}
		m := mutation{
			feature: featureOf(triggerFeature, choice.HashString(0, t.Name)), arm: aimArm, trigger: t,
			weight:        float64(timingWeights[t.Timing] * inverseFrequency(t.Times)),
			followsChange: len(p.Aims) > 0 && t.Times > t.Before,
			times:         t.Times,
		}
		m.sitePair = [2]Feature{m.feature, m.feature}
		o.mutations = append(o.mutations, m)
	}
	for _, m := range o.mutations {
		o.features = append(o.features, m.feature)
	}
	for _, a := range r.Assertions {
		held := uint64(0)
		if a.Held {
			held = 1
		}
		o.features = append(o.features, featureOf(assertionFeature, choice.HashString(held, a.Name)))
	}
	for _, f := range r.Faults {
		if f.Effects > 0 {
			o.features = append(o.features, featureOf(faultFeature, choice.HashString(0, f.Kind+" "+f.Node)))
		}
	}
	slices.Sort(o.features)
	o.features = slices.Compact(o.features)
	if !r.Passed || p.depth() >= maxDepth {
		o.mutations = nil
	}
	return o
}

// stallFor returns the shortest kind of delay that lasts longer than gap, or a kind above MaxLongStall if none does.
func stallFor(gap time.Duration) overlay.Kind {
	kind := overlay.MinStall
	for kind <= overlay.MaxLongStall && kind.Stall() <= gap {
		kind++
	}
	return kind
}
