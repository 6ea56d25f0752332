package explore

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Covering is a chooser that needs the order in which events occur. Whoever executes the run must pass the
// events of all its Worlds to Orders (sim.World.Cover).
type Covering interface {
	choice.Chooser
	// Orders receives the run's events. Every call returns the same value.
	Orders() *trace.Orders
}

// Plan determines how a guided run makes its choices, in little memory. The first layer answers every question;
// of the later layers, the last one that applies to a question answers it. The answers of a seed depend only on
// the question, so questions that no later layer changes have the same answers as in the original run, as long
// as the program asks the same questions.
//
// In JSON a Plan is an array of layers. Plans come only from campaigns and from JSON.
type Plan []layer

// layer is a part of a Plan: it answers some of the questions by another seed, or with the default answers.
type layer struct {
	seed      uint64
	defaults  bool   // answer with the defaults; the seed only selects the questions
	afterStep uint64 // apply only after this number of steps
	kinds     kinds  // apply to these kinds
	oneIn     uint64 // apply to one in oneIn of the matching questions; 1: to all
}

// kinds is a set of kinds of choices.
type kinds uint8

const everyKind kinds = 1<<choice.KindCount - 1

func only(k choice.Kind) kinds { return 1 << k }

// planOfSeed returns the plan of a run that its seed alone determines.
func planOfSeed(seed uint64) Plan { return Plan{{seed: seed, kinds: everyKind, oneIn: 1}} }

// with returns the plan with one more layer, without the layers that it covers completely.
func (p Plan) with(l layer) Plan {
	var out Plan
	for i, below := range p {
		if i == 0 || !l.covers(below) {
			out = append(out, below)
		}
	}
	return append(out, l)
}

func (l layer) covers(below layer) bool {
	return l.oneIn == 1 && l.afterStep <= below.afterStep && below.kinds&^l.kinds == 0
}

// mutated reports whether the seed alone gives a different run.
func (p Plan) mutated() bool { return len(p) > 1 }

// seed returns the seed to report for a run with this plan: the only seed of an unmutated plan, otherwise the seed of
// the run's place in the campaign.
func (p Plan) seed(place uint64) uint64 {
	if p.mutated() {
		return place
	}
	return p[0].seed
}

// String describes which seed answers which questions.
func (p Plan) String() string {
	var b strings.Builder
	for i, l := range p {
		if i > 0 {
			b.WriteString("; ")
			if l.afterStep > 0 {
				fmt.Fprintf(&b, "from step %d on ", l.afterStep+1)
			}
			if l.oneIn > 1 {
				fmt.Fprintf(&b, "1 in %d of ", l.oneIn)
			}
			b.WriteString(l.kinds.String())
			if l.defaults {
				b.WriteString(" set to their defaults, selected")
			}
			b.WriteString(" by ")
		}
		fmt.Fprintf(&b, "seed %d", l.seed)
	}
	return b.String()
}

func (k kinds) String() string {
	if k == everyKind {
		return "all choices"
	}
	return strings.Join(k.names(), ", ")
}

func (k kinds) names() (names []string) {
	for kind := range choice.KindCount {
		if k&only(kind) != 0 {
			names = append(names, kind.String())
		}
	}
	return names
}

// chooser returns a chooser that follows the plan and records the orders of the run's events.
func (p Plan) chooser() choice.Chooser {
	c := &planChooser{orders: new(trace.Orders)}
	follows := false
	for _, l := range p {
		c.layers = append(c.layers, layerChooser{l, choice.NewSeeded(l.seed)})
		follows = follows || l.afterStep > 0
	}
	if follows {
		return steppedPlan{c} // only if a layer needs it, because reporting steps slows a World down
	}
	return c
}

type planChooser struct {
	layers []layerChooser
	done   uint64 // number of steps done
	orders *trace.Orders
}

type layerChooser struct {
	layer
	seeded choice.Seeded
}

var _ Covering = (*planChooser)(nil)

// Orders implements Covering.
func (p *planChooser) Orders() *trace.Orders { return p.orders }

// steppedPlan is a planned chooser that counts steps.
type steppedPlan struct{ *planChooser }

var _ choice.Follower = steppedPlan{}

// StepDone implements choice.Follower.
func (s steppedPlan) StepDone() { s.done++ }

// Choose answers by the last layer that applies to the question.
func (p *planChooser) Choose(c choice.Choice) int {
	for i := len(p.layers) - 1; i > 0; i-- {
		l := &p.layers[i]
		if !l.appliesTo(c, p.done) {
			continue
		}
		if l.defaults {
			return 0
		}
		return l.seeded.Choose(c)
	}
	return p.layers[0].seeded.Choose(c)
}

func (l *layerChooser) appliesTo(c choice.Choice, done uint64) bool {
	return done >= l.afterStep && l.kinds&only(c.Kind) != 0 &&
		(l.oneIn == 1 || choice.Mix(l.seed^c.Stream.ID(), c.N)%l.oneIn == 0)
}
