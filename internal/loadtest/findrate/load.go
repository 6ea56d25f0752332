package findrate

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Load is the load of a job, which the search for the highest sustainable rate runs in steps, each at one rate.
type Load struct {
	spec  protocol.JobSpec
	rates []float64 // arrivals a second of each workflow; for workflows that share a plan, the rate of the whole plan
	used  []uint64  // arrivals of each workflow in the steps so far
	Rate  float64   // of all workflows together, in arrivals a second
}

// NewLoad returns the load of a job, or an error if the job cannot be scaled to other rates. If the rate of a workflow
// changes over time, its highest rate counts.
func NewLoad(spec protocol.JobSpec) (*Load, error) {
	l := &Load{spec: spec, used: make([]uint64, len(spec.Workflows))}
	for i := range spec.Workflows {
		w := &spec.Workflows[i]
		if w.Plan.Closed { // a fixed number of looping users, in place of a rate
			return nil, fmt.Errorf("workflow %s has users, who wait for their responses: a slow target gets fewer "+
				"requests, so no rate is too high. Give it a rate", w.Name)
		}
		if len(w.After) > 0 {
			return nil, fmt.Errorf("workflow %s starts after others, which have their own time: make them steps of "+
				"one workflow (docs/reference/job-file.md)", w.Name)
		}
		count := w.Plan.Rate.Count
		for _, s := range w.Plan.Stages {
			count = max(count, s.From, s.To)
		}
		rate := float64(count) / w.Plan.Rate.Per.Seconds()
		part, of := w.Plan.Weight() // the workflow's fraction of a shared plan
		l.rates = append(l.rates, rate)
		l.Rate += rate * float64(part) / float64(of)
	}
	return l, nil
}

// Unit returns what the rate counts.
func (l *Load) Unit() string {
	if slices.ContainsFunc(l.spec.Workflows, func(w protocol.WorkflowSpec) bool { return w.HasIterations() }) {
		return "iterations"
	}
	return "requests"
}

// Timeout returns the shortest timeout of a request.
func (l *Load) Timeout() time.Duration {
	shortest := time.Minute
	for i := range l.spec.Workflows {
		for _, t := range l.spec.Workflows[i].Target.Requests() {
			if t.Timeout > 0 {
				shortest = min(shortest, t.Timeout)
			}
		}
	}
	return shortest
}

// negligible is an iteration length so short that the warm-up of any step covers it.
const negligible = 250 * time.Millisecond

// Journey returns the longest time that an iteration pauses before its last request. Pauses that the user's Go
// functions make, and the response times, are known only after a step of the search has run. Such a step is a Taken,
// and its method LongerJourney accounts for them.
func (l *Load) Journey() (longest time.Duration) {
	for i := range l.spec.Workflows {
		iteration, sum := l.spec.Workflows[i].Target.Iteration, time.Duration(0)
		for k := 0; iteration != nil && k < len(iteration.Steps)-1; k++ {
			sum += iteration.Steps[k].Spread.Max(iteration.Steps[k].Pause)
		}
		if sum > negligible {
			longest = max(longest, sum)
		}
	}
	return longest
}

// Next returns the job of the next step, with a constant rate in arrivals a second. Its workflows keep their shares of
// the load, and continue the counters and data rows of the previous steps.
func (l *Load) Next(rate float64, length time.Duration) protocol.JobSpec {
	spec := l.spec
	spec.Windows = stats.Config{} // the default, as Taken.Measure expects
	spec.Workflows = slices.Clone(spec.Workflows)
	for i := range spec.Workflows {
		plan := &spec.Workflows[i].Plan
		plan.Rate, plan.Duration, plan.Stages = rateOf(l.rates[i]*rate/l.Rate), length, nil
		plan.First = l.used[i] // the number of the step's first arrival
		l.used[i] += plan.Arrivals()
	}
	return spec
}

// Rounded rounds a rate to three significant digits. Steps run at rounded rates.
func Rounded(rate float64) float64 {
	if rate <= 0 {
		return 0
	}
	unit := math.Pow(10, math.Floor(math.Log10(rate))-2)
	if unit < 1 {
		// Divide by a whole number: multiplying by an inexact unit such as 0.001 would add a rounding error.
		return math.Round(rate/unit) / math.Round(1/unit)
	}
	return math.Round(rate/unit) * unit
}

// rateOf returns a rate as a ratio of whole numbers that is exact to a ten-thousandth.
func rateOf(perSecond float64) load.Rate {
	per := time.Second
	for per < 10_000*time.Second {
		count := perSecond * per.Seconds()
		if whole := math.Round(count); whole >= 1 && math.Abs(count-whole) < 1e-4*count {
			break
		}
		per *= 10
	}
	count := max(1, math.Round(perSecond*per.Seconds()))
	return load.Rate{Count: uint64(min(count, load.MaxRate*per.Seconds())), Per: per}
}
