package model

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// The model, which says what a job's result must be, uses two types of the product: load.Plan for the instant of each
// arrival, and stats.Tally for sums. It does not trust them: this file compares their results with plain arithmetic in
// every run.

// checkArithmetic checks the schedules of a job, with its changes, and the sums of what its target has received.
func (j *job) checkArithmetic() error {
	for i := range j.spec.Workflows {
		w := &j.spec.Workflows[i]
		plan := w.Plan
		if end := j.finalStatus().value; end != nil {
			plan.Changes = changesOf(end.Changes, w.Name)
		}
		if err := cmp.Or(checkSchedule(&plan), checkSum(j.attemptsOf(w.Name, ""))); err != nil {
			return wrap("workflow "+w.Name, err)
		}
	}
	return nil
}

// checkSchedule requires that arrival n is due when the integral of the plan's rate reaches n. Each change, and each
// split of a rate, may round by one arrival. For random arrivals it checks only the total, and only if the plan has no
// changes.
func checkSchedule(p *load.Plan) error {
	total, rounded := p.Arrivals(), float64(len(p.Changes)+len(p.Shares))+1e-3
	switch {
	case p.Closed: // a closed model: users in place of a rate
		return equal("the number of its iterations", total, usersOf(p)*uint64(p.Iterations))
	case p.Seed != 0 && len(p.Changes) > 0:
		return nil
	}
	if want := loadUntil(p, p.Duration); float64(total) < want-rounded || float64(total) > want+1+rounded-2e-3 {
		return fmt.Errorf("its schedule has %d arrivals, and its rates make %.2f", total, want)
	}
	for n := uint64(0); n < total && p.Seed == 0; n += 1 + total/8 {
		if passed := loadUntil(p, p.At(n)); math.Abs(passed-float64(n)) > rounded {
			return fmt.Errorf("its schedule has arrival %d after %v, when its rates make %.2f", n, p.At(n), passed)
		}
	}
	return nil
}

// loadUntil returns the integral of an open plan's rate until an elapsed time, in arrivals.
func loadUntil(p *load.Plan, until time.Duration) (sum float64) {
	source, from, isPaused := *p, time.Duration(0), false
	advance := func(to time.Duration) {
		if !isPaused {
			sum += unchangedLoad(&source, min(to, until)) - unchangedLoad(&source, min(from, until))
		}
		from = to
	}
	for _, c := range p.Changes {
		advance(c.At)
		isPaused = c.Action == load.Pause
		if c.Action == load.SetRate {
			source = load.Plan{Rate: c.Rate}
		}
	}
	advance(until)
	return float64(sum * weightOf(p))
}

// unchangedLoad is loadUntil for a plan that has no changes, and is not split among workflows or workers.
func unchangedLoad(p *load.Plan, until time.Duration) float64 {
	area := float64(float64(p.Rate.Count) * until.Seconds())
	for _, s := range p.Stages {
		part := min(until, s.For).Seconds()
		slope := (float64(s.To) - float64(s.From)) / s.For.Seconds()
		area += float64(part * (float64(s.From) + slope*part/2))
		until = max(until-s.For, 0)
	}
	return area / p.Rate.Per.Seconds()
}

// plainSum is what an attempt has sent, counted without package stats.
type plainSum struct {
	// The numbers of steps that were sent, of arrivals that have a latency, and of arrivals that have failed.
	steps, measured, failed uint64
	longest                 time.Duration // the highest latency
}

// add counts the sample of an arrival.
func (p *plainSum) add(s *load.Sample) {
	if s.Outcome == stats.Failed {
		p.failed++
	}
	if s.Outcome != stats.NotSent && s.Outcome != stats.Interrupted {
		p.measured, p.longest = p.measured+1, max(p.longest, s.End.Sub(s.Planned))
	}
}

// checkSum compares the tally of some attempts of one workflow with their plain sums.
func checkSum(attempts []*attempt) error {
	var want plainSum
	for _, a := range attempts {
		p := &a.plain
		want = plainSum{want.steps + p.steps, want.measured + p.measured, want.failed + p.failed,
			max(want.longest, p.longest)}
	}
	tally := sum(attempts)
	got := plainSum{measured: tally.Measures.Latency.Count(), longest: tally.Measures.Latency.Max()}
	for i := range tally.Steps {
		got.steps += tally.Steps[i].Counts.Sent()
	}
	for _, cause := range tally.Causes {
		if cause.Outcome == stats.Failed {
			got.failed += cause.Count
		}
	}
	err := equal("the tally of its steps, latencies, causes of failures and highest latency", got, want)
	if want.steps > 0 {
		err = cmp.Or(err, equal("the tally of its requests", tally.InRequests().Counts.Sent(), want.steps))
	}
	return err
}
