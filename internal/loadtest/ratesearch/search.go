package ratesearch

import (
	"math"
	"slices"
	"time"
)

// Config bounds a search for the highest rate that a target sustains. Rates are in arrivals a second.
type Config struct {
	Start   float64       // the first rate
	Lowest  float64       // the search gives up if this rate does not hold
	Highest float64       // no higher rate is tried
	For     time.Duration // how long the search may take
	// Allowed is the smallest share of bad requests that a criterion allows: 0.01 for a p99. Steps near the highest
	// rate are long enough for this share to be at least one request.
	Allowed float64
	// Journey is the time from the first request of an iteration to its last request. The target gets all requests at
	// the rate of a step only after that time, and a step ends that much later than its last arrival.
	Journey time.Duration
}

// plannedSteps is the number of steps for which a search budgets the wait for Config.Journey.
const plannedSteps = 12

// Waiting returns how much of For a search is expected to spend on waiting for iterations to finish (see Journey), and
// not on measuring.
func (c Config) Waiting() time.Duration { return plannedSteps * 2 * c.Journey }

// measuringTime returns the time available for measuring, from which the lengths of steps are derived.
func (c Config) measuringTime() time.Duration { return max(c.For-c.Waiting(), min(c.For, MinTime)) }

// MinTime is the shortest time for a search, without Config.Waiting.
const MinTime = 20 * time.Second

// Step is what was measured in one period of load at one rate. A rate holds if its step meets all criteria.
type Step struct {
	Rate     float64 // as planned
	Took     time.Duration
	Requests float64 // requests that ended after the warm-up
	Answered float64 // responses per second while the load was due
	// Bad is how many requests were too slow or failed, and Allowed how many may be. Both refer to the criterion whose
	// limit the step comes closest to, or exceeds the most.
	Bad, Allowed float64
	// Late is set if criteria were exceeded because the load generator sent too late. Such a step says nothing about
	// the target.
	Late bool
	// Confirms is copied from the Decision that started the step.
	Confirms bool
}

// Holds reports whether the step met all criteria.
func (s Step) Holds() bool { return !s.Late && s.Bad <= s.Allowed }

// isConclusive reports whether the step has enough requests for the criteria to allow one bad request. A shorter step
// often holds by chance.
func (s Step) isConclusive() bool { return s.Allowed >= 1 }

// isRefutedBy reports whether the step has held by chance: it is short, and a longer step has failed at the same or a
// lower rate.
func (s Step) isRefutedBy(later []Step) bool {
	return !s.isConclusive() && slices.ContainsFunc(later, func(l Step) bool {
		return l.isConclusive() && !l.Late && !l.Holds() && l.Rate <= s.Rate
	})
}

// State is what a search has found out.
type State uint8

// The states of a search. Searching is the only state in which another step follows.
const (
	Searching State = iota
	Found
	NoneHolds        // not even the lowest rate holds
	AllHold          // every rate holds, up to Config.Highest or until the time was over
	GeneratorLimited // the target sustains the highest rate that the load generator can send
	Unconfirmed      // no long step has confirmed what held in short steps, and the time is over
)

// Decision is what comes next, and what is known so far.
type Decision struct {
	State          State
	Rate           float64       // of the next step
	Length, WarmUp time.Duration // of the next step; Length includes the warm-up, which is not measured
	Confirms       bool          // the next step verifies the result of the earlier steps
	Estimate
}

// Bounds of a search.
const (
	maxSteps  = 100
	precision = 1.06 // the interval's upper end divided by the lower one, at which the search ends
	// closeToGenerator ends a search whose target holds, once the rate is within this factor of the generator's limit.
	closeToGenerator = 1.3
)

// Plan decides what comes after the steps so far.
func Plan(c Config, steps []Step) Decision {
	short := slices.IndexFunc(steps, func(s Step) bool { return s.Confirms }) // the number of short steps
	if short < 0 {
		short = len(steps)
	}
	d := narrow(c, steps[:short])
	if d.Low == 0 || d.State != Found && d.State != AllHold {
		return d
	}
	d = confirm(c, d, steps[short:], c.For-spent(steps))
	hasHeld := slices.ContainsFunc(steps, func(s Step) bool { return s.Holds() && s.isConclusive() })
	if d.State == Unconfirmed && !hasHeld && !steps[len(steps)-1].Late {
		d.State = NoneHolds
	}
	return d
}

// narrow plans the short steps, which estimate the highest rate. It leaves time for a long step that confirms the rate.
func narrow(c Config, steps []Step) Decision {
	b := bracketOf(steps)
	held, failed, late := b.held, b.failed, b.late
	d := Decision{Rate: c.Start, Estimate: Estimate{Rate: held, Low: held, High: math.Inf(1)}}
	near := false
	switch {
	case len(steps) == 0:
	case repeatLast(steps, held):
		d.Rate = steps[len(steps)-1].Rate
	case b.generatorLimits():
		d.Rate = math.Sqrt(max(held, late/16) * late)
		if held > 0 && late < closeToGenerator*held || late <= c.Lowest {
			d.State = GeneratorLimited
		}
	case failed > 0 && held > 0:
		near = true
		d.Estimate = estimate(held, failed, steps)
		d.Rate = min(nextNear(d.Estimate, held, failed, steps), 2*held, failed)
		// systematicError lowers the estimate slightly, because a step is too short to show a slowly growing queue.
		d.Estimate.Rate, d.Low = min(d.Estimate.Rate, failed/systematicError), min(d.Low, failed/systematicError)
		if d.High < precision*d.Low {
			d.State = Found
		}
	case failed > 0:
		d.Estimate = Estimate{High: failed}
		d.Rate = failed / 4
		if answered := saturation(steps).rate; answered < 0.9*failed {
			d.Rate = max(d.Rate, 0.9*answered)
		}
		if failed <= c.Lowest {
			d.State = NoneHolds
		}
	case held >= c.Highest:
		d.State = AllHold
	default:
		d.Rate = 2 * held
	}
	d.Rate = min(max(d.Rate, c.Lowest), c.Highest)
	d.Length, d.WarmUp = c.lengths(near, d.Rate)
	needed := d.Length + c.confirmLength() + 2*c.Journey
	if d.State == Searching && (len(steps) >= maxSteps || spent(steps)+needed > c.For) {
		d.State = b.outOfTime()
	}
	return d
}

// lengths returns how long a step takes, and its warm-up. near says that the rate is near the highest rate that holds,
// where steps are longer.
func (c Config) lengths(near bool, rate float64) (length, warmUp time.Duration) {
	all := c.measuringTime()
	length, warmUp = all/45, all/220
	requests := 4.0 // fewer requests would prove nothing
	if near {
		length, warmUp = all/14, all/110
		requests = 1 / max(c.Allowed, 0.001)
	}
	length = min(max(length, warmUp+time.Duration(requests/rate*float64(time.Second))), all/5)
	const unit = 50 * time.Millisecond
	return (c.Journey + max(length, time.Second)).Round(unit), (c.Journey + max(warmUp, time.Second/4)).Round(unit)
}

func spent(steps []Step) (sum time.Duration) {
	for _, s := range steps {
		sum += s.Took
	}
	return sum
}

// bracket is the range of rates that contains the highest rate that holds.
type bracket struct {
	held   float64 // the highest rate that held; 0 if none did
	failed float64 // the lowest rate above held at which the target failed; 0 if there is none
	late   float64 // the lowest rate above held at which the load generator was late; 0 if there is none

	failures, delays int // how many steps above held failed, and how many were late
}

func bracketOf(steps []Step) (b bracket) {
	for i, s := range steps {
		if s.Holds() && !s.isRefutedBy(steps[i+1:]) {
			b.held = max(b.held, s.Rate)
		}
	}
	for _, s := range steps {
		switch {
		case s.Rate <= b.held:
		case s.Late:
			b.late, b.delays = lowest(b.late, s.Rate), b.delays+1
		case !s.Holds():
			b.failed, b.failures = lowest(b.failed, s.Rate), b.failures+1
		}
	}
	return b
}

// lowest returns the lower of two rates. a is 0 if there is no rate yet.
func lowest(a, b float64) float64 {
	if a == 0 {
		return b
	}
	return min(a, b)
}

// generatorLimits reports whether the load generator, and not the target, prevents a higher rate. It tolerates some
// failed steps, because a generator that uses all CPUs also slows down a target on the same machine.
func (b bracket) generatorLimits() bool {
	return b.late > 0 && (b.failed == 0 || b.delays >= 3 && b.delays > b.failures)
}

// outOfTime returns the final state of a search that has no time for another step.
func (b bracket) outOfTime() State {
	switch {
	case b.generatorLimits():
		return GeneratorLimited
	case b.failed > 0 && b.held == 0:
		return NoneHolds
	case b.failed > 0:
		return Found
	}
	return AllHold
}

// repeatLast reports whether the last step must be repeated before it counts. Otherwise a single disturbance would end
// the doubling of the rate far too early. A failure needs no repetition if the target's throughput was clearly below
// the rate.
func repeatLast(steps []Step, held float64) bool {
	last, times := steps[len(steps)-1], 0
	for _, s := range steps {
		if s.Rate == last.Rate {
			times++
		}
	}
	if last.Late {
		return times < 3
	}
	return !last.Holds() && last.Rate >= 1.9*held && last.Answered > 0.9*last.Rate && times < 2
}
