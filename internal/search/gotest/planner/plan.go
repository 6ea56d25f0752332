package planner

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A Plan determines the random numbers, delays and faults of a run.
type Plan struct {
	// Seed draws the random numbers of the program, the latencies of a cluster, and what its disks lose.
	Seed uint64 `json:"seed"`
	// Quiet says that the seed draws no delays, and no faults at random moments.
	Quiet  bool    `json:"quiet,omitempty"`
	Delays []Delay `json:"delays,omitempty"` // in the order in which they were added
	// Faults at chosen messages or writes, in the order in which they were added.
	Aims []nodes.Aim `json:"aims,omitempty"`
	// InDependency says that one of the delays was aimed at a line of a dependency. It does not change the run.
	InDependency bool `json:"in_dependency,omitempty"`

	// A plan that has one of the next three fields is never mutated into new plans, so the corpus does not store them.
	Holds   []nodes.Hold `json:"-"` // goroutines of a cluster that are stopped at chosen lines
	Targets []shm.Target `json:"-"` // lines of source at which the run injects random delays
	// Conditions has the choices of another run. This run repeats that run's time of day and short reads.
	Conditions map[string]int `json:"-"`

	// For a burst, a run that reverses many races at once (see burst.go), generation counts from 1; otherwise it is 0.
	// No corpus has bursts.
	generation  int
	needsEvents bool // see NeedsEvents
}

// NeedsEvents reports whether the run must record its events with stacks, so that the planner learns which package each
// call site belongs to.
func (p Plan) NeedsEvents() bool { return p.needsEvents }

// Delay is an overlay.Delay, as a corpus stores it.
type Delay struct {
	Goroutine uint32       `json:"goroutine"`
	Point     uint32       `json:"point"`
	Kind      overlay.Kind `json:"kind"`
}

// maxDepth is the number of delays and aims up to which a plan grows.
const maxDepth = 6

func (p Plan) depth() int { return len(p.Delays) + len(p.Aims) }

// IsSeedOnly reports whether the seed alone draws all delays and faults of the run.
func (p Plan) IsSeedOnly() bool { return !p.Quiet && p.depth() == 0 && !p.Final() && len(p.Holds) == 0 }

// Final reports whether the planner learns nothing from the run, which then need not record its operations.
func (p Plan) Final() bool { return p.Targets != nil || p.Conditions != nil }

// cost orders plans. The failure of a plan with a lower cost is easier to shrink, and its mutations are more exact.
func (p Plan) cost() int {
	const class = maxDepth + 1
	switch {
	case p.generation > 0 || len(p.Holds) > 0:
		return 3 * class
	// With a high cost, a simpler plan that later reaches the same coverage still counts it as new.
	case p.InDependency || p.hasDeadline():
		return 2*class + p.depth()
	case !p.Quiet:
		return class + p.depth()
	}
	return p.depth()
}

// id returns a key that is the same for equal plans.
func (p Plan) id() string {
	text, _ := json.Marshal(p) // A Plan has only numbers and strings, so this cannot fail.
	return string(text)
}

// runID returns a hash that is the same for plans that lead to the same run. The order of their delays does not matter.
func (p Plan) runID() uint64 {
	p.Delays = slices.SortedFunc(slices.Values(p.Delays), func(a, b Delay) int {
		return cmp.Or(cmp.Compare(a.Goroutine, b.Goroutine), cmp.Compare(a.Point, b.Point))
	})
	p.InDependency = false
	return choice.HashString(0, p.id())
}

// hasLongDelay reports whether one of the plan's delays is longer than overlay.MaxStall.
func (p Plan) hasLongDelay() bool {
	return slices.ContainsFunc(p.Delays, func(d Delay) bool { return d.Kind.Stall() > overlay.MaxStall.Stall() })
}

// hasDeadline reports whether one of the plan's delays lasts until a timer fires.
func (p Plan) hasDeadline() bool {
	return slices.ContainsFunc(p.Delays, func(d Delay) bool { return d.Kind == overlay.Deadline })
}

// withDelay returns the plan with the delay d added. d replaces any delay at the same point.
func (p Plan) withDelay(d Delay) Plan {
	p.Delays = append(slices.DeleteFunc(slices.Clone(p.Delays), func(other Delay) bool {
		return other.Goroutine == d.Goroutine && other.Point == d.Point
	}), d)
	return p
}

func (p Plan) withAim(a nodes.Aim) Plan {
	p.Aims = append(slices.Clone(p.Aims), a)
	return p
}

// DelaySeed returns the seed of the delays that the plan does not list; 0: there are none.
func (p Plan) DelaySeed() uint64 {
	if p.Quiet {
		return 0
	}
	schedule, _ := choice.NewSeeded(p.Seed).Schedule()
	return schedule.Seed
}

// Choose makes the choices of the run, except those about delays.
func (p Plan) Choose(c choice.Choice) int {
	for _, aim := range p.Aims {
		if answer, ok := aim.Answer(c); ok {
			return answer
		}
	}
	if answer, ok := nodes.AnswerHolds(p.Holds, c); ok {
		return answer
	}
	if c.Kind == choice.Config && len(p.Conditions) > 0 {
		answer := p.Conditions[c.Key()]
		if answer > 0 && answer < c.Alternatives && (c.Weights == nil || c.Weights[answer] > 0) {
			return answer
		}
	}
	if p.Quiet && nodes.DrawsFault(c) {
		return 0
	}
	if len(p.Holds) > 0 {
		c = nodes.WeightsForHolds(c)
	}
	return choice.NewSeeded(p.Seed).Choose(c)
}
