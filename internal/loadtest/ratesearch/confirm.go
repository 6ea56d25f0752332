package ratesearch

import (
	"math"
	"time"
)

// afterFailure is the factor by which the rate is lowered after a failed confirmation.
const afterFailure = 0.95

// confirmLength returns the length of a step (a period of load at one rate) that confirms a result. It is longer than
// all other steps.
func (c Config) confirmLength() time.Duration { return c.Journey + c.measuringTime()/4 }

// confirm decides what the search does next. found is the result of the short steps, tests has the long steps that have
// tested this result, and left is the remaining time. For some seconds, a target with a buffer or a token bucket
// accepts more load than it can sustain. So no rate is reported unless the lower end of its confidence interval has met
// all criteria in a long step.
func confirm(c Config, found Decision, tests []Step, left time.Duration) Decision {
	next := found
	next.State, next.Rate, next.Confirms = Searching, max(found.Low, c.Lowest), true
	_, next.WarmUp = c.lengths(true, next.Rate)
	next.Length = c.confirmLength()
	if len(tests) == 0 {
		return next
	}
	failed := math.Inf(1) // the rate of the last long step that the target has failed
	for _, s := range tests {
		switch {
		case s.Holds(): // the step has met all criteria
			found.Estimate = next.Estimate
			return found
		case !s.Late: // A step in which the load generator sent too late says nothing about the target.
			found.State, next.Rate = Found, max(afterFailure*s.Rate, c.Lowest)
			next.Estimate, failed = Estimate{Rate: next.Rate, Low: next.Rate, High: s.Rate}, s.Rate
		}
	}
	if left < next.Length+c.Journey {
		return Decision{State: Unconfirmed, Estimate: Estimate{High: failed}}
	}
	return next
}
