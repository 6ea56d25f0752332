package load

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Bounds of a plan.
const (
	MaxDuration = 30 * 24 * time.Hour
	MaxShares   = 10      // maximum depth of splitting
	MaxWeight   = 1 << 20 // sum of the weights of one split
)

// Plan is an open-model load: arrivals at a constant rate, or at a rate that changes in Stages, whether or not the
// target keeps up. Arrival i of a whole plan is due when the integral of the rate reaches i. At a constant rate that is
// i / rate after the start, rounded down to a nanosecond. The arrivals that are due before Duration belong to the plan.
// Every method computes from i alone, in integers, so that nothing drifts and a plan can be started at any position.
//
// A Closed plan has users instead of a rate: each user sends its next request when its previous request has ended, so
// that a slow target gets fewer requests. The position of a closed plan is the number of iterations that were started.
// See Crowd.
//
// With a Seed, the same number of arrivals happen at random instants, like the arrivals of independent users (a Poisson
// process).
//
// A plan with Shares is a part of the whole: it has some of the arrivals, at the same instants as in the whole plan.
// The parts of a split together are exactly the plan.
//
// Methods require that Validate returns nil.
type Plan struct {
	Rate     Rate          // the rate of the whole plan; with Stages, its Count is 0
	Duration time.Duration // over 0, at most MaxDuration; the sum of the Stages if there are any
	Shares   []Share       // from the whole to this part, outermost first; none: the whole
	Stages   []Stage       // how the rate changes, at most MaxStages; none: a constant rate
	Seed     uint64        // determines random instants; 0: even intervals

	Closed     bool          // the Stages count users; the Rate is zero
	Pause      time.Duration // each user's pause between two iterations, at most MaxUserPause
	Spread     Spread        // the random spread of Pause, which is then the mean
	Iterations uint32        // the iterations of each user; 0: as many as the Duration allows

	Changes []Change // made while the plan ran, in order; at most MaxChanges

	// First is the Number of the first arrival of an open plan, at most 2^62. It lets a job continue the counters and
	// data rows of an earlier job.
	First uint64
	// Done is set in a closed plan with Iterations whose users have moved here from another worker. For each user of
	// this part, it has the number of iterations that the user has started on earlier workers, as a sequence of
	// varints.
	Done string
}

// Share is one part of a split. Arrivals are distributed in rounds, each of which has Of arrivals. In each round,
// arrivals First to First+Width-1 belong to this part. So the parts interleave, each has a steady rate in proportion to
// its width, and an incomplete last round goes to the first parts.
type Share struct {
	First, Width, Of uint32
	// Mixed is set if the plan was split over workflows: see Plan.Mix. Then the part's arrivals are spread evenly over
	// the round. Such a split has two parts: the first starts at 0, and the second ends at Of.
	Mixed bool
}

// Fields implements wire.Message.
func (p *Plan) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &p.Rate)
	c.Duration(2, &p.Duration)
	wire.List(c, 3, &p.Shares)
	wire.List(c, 4, &p.Stages)
	c.Uint64(5, &p.Seed)
	c.Bool(6, &p.Closed)
	c.Duration(7, &p.Pause)
	wire.Enum(c, 8, &p.Iterations)
	wire.Nested(c, 9, &p.Spread)
	wire.List(c, 10, &p.Changes)
	c.Uint64(11, &p.First)
	c.String(12, &p.Done)
}

// Fields implements wire.Message.
func (s *Share) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &s.First)
	wire.Enum(c, 2, &s.Width)
	wire.Enum(c, 3, &s.Of)
	c.Bool(4, &s.Mixed)
}

// Validate returns a *FieldError that names the first field out of bounds.
func (p Plan) Validate() error {
	check := p.Rate.validate
	switch {
	case p.Closed:
		check = p.validateUsers
	case p.Pause != 0 || p.Spread != Spread{}:
		return invalid("pause", p.Pause, "0 without users")
	case p.Iterations != 0:
		return invalid("iterations", p.Iterations, "0 without users")
	case len(p.Stages) > 0:
		check = p.validateStages
	}
	if err := check(); err != nil {
		return err
	}
	if p.Duration <= 0 || p.Duration > MaxDuration {
		return invalid("duration", p.Duration, "over 0, at most 720h")
	}
	if p.First > 1<<62 || p.First > 0 && p.Closed {
		return invalid("first", p.First, "at most 2^62, and 0 with users")
	}
	if len(p.Shares) > MaxShares {
		return invalid("shares", len(p.Shares), "at most 10")
	}
	for i, s := range p.Shares {
		if s.Of < 1 || s.Of > MaxWeight {
			return invalid("share.of", s.Of, "1 to 1048576")
		}
		if s.Width < 1 || uint64(s.First)+uint64(s.Width) > uint64(s.Of) {
			return invalid("share", s, "at least 1 wide, within its round")
		}
		if s.Mixed && (s.First > 0 && s.First+s.Width < s.Of || i > 0 && !p.Shares[i-1].Mixed) {
			return invalid("share", s, "the first or the last part of its round, before it is split over workers")
		}
	}
	if _, ok := p.done(); !ok {
		return invalid("done", len(p.Done), "the iterations of each user")
	}
	return p.validateChanges()
}

// Split divides the plan into len(weights) parts in proportion to weights (cores), each at least 1 and together at
// most MaxWeight. It returns a *FieldError if these bounds or MaxShares are exceeded.
func (p Plan) Split(weights []uint32) ([]Plan, error) {
	if len(p.Shares) == MaxShares {
		return nil, invalid("shares", len(p.Shares)+1, "at most 10")
	}
	sum, err := sumOf(weights)
	if err != nil {
		return nil, err
	}
	parts := make([]Plan, len(weights))
	first := uint32(0)
	for i, w := range weights {
		parts[i] = p
		parts[i].Shares = append(slices.Clone(p.Shares), Share{First: first, Width: w, Of: sum})
		first += w
	}
	return parts, nil
}

// sumOf returns the sum of weights, or an error if they are out of bounds.
func sumOf(weights []uint32) (uint32, error) {
	if len(weights) == 0 {
		return 0, invalid("weights", len(weights), "at least 1")
	}
	var sum uint64
	for _, w := range weights {
		if w < 1 || w > MaxWeight {
			return 0, invalid("weight", w, "1 to 1048576")
		}
		sum += uint64(w)
	}
	if sum > MaxWeight {
		return 0, invalid("weights", sum, "at most 1048576 together")
	}
	return uint32(sum), nil
}
