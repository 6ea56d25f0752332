package campaign

import (
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Quiet tracks the new features in the runs of each scenario, and ends a scenario that is quiet: it has shown no new
// feature for a while. It is safe for concurrent use.
type Quiet struct {
	limit int // a scenario ends after this many runs without a new feature; 0: never

	mu        sync.Mutex
	scenarios []learned
	index     map[string]int
	last      int // index of the scenario that had the last turn
	choices   int // calls of PreferNovel
}

// learned is what the runs of a scenario have shown.
type learned struct {
	seen       map[feature]int // the number of runs that had each feature
	singletons int             // features that only one run has had
	steps      uint64          // total steps of all runs
	novelty    planner.Novelty
	runs       int
}

// A feature is something that a run has covered: a coverage state, a fault with an effect, a rare branch, a fault at a
// call site or a failure.
type feature struct{ kind, name string }

// NewQuiet returns a Quiet for the scenarios of a campaign.
func NewQuiet(scenarios []explore.Scenario, limit int) *Quiet {
	q := &Quiet{limit: limit, index: map[string]int{}, last: -1}
	for i, s := range scenarios {
		q.scenarios, q.index[s.Name] = append(q.scenarios, learned{seen: map[feature]int{}}), i
	}
	return q
}

func featuresOf(o explore.Outcome) (all []feature) {
	for _, state := range o.Reached {
		if state.Times > 0 {
			all = append(all, feature{"state", state.Name})
		}
	}
	for _, f := range o.Faults {
		if f.Biting > 0 { // the number of injections that had an effect
			all = append(all, feature{"fault", f.Kind})
		}
	}
	for _, branch := range o.Rare {
		if branch.Taken > 0 {
			all = append(all, feature{"rare branch", branch.Point})
		}
	}
	for _, fault := range o.SiteFaults {
		if fault.Taken > 0 {
			all = append(all, feature{"call site", fault.Point})
		}
	}
	if o.Failure != nil {
		all = append(all, feature{"failure", o.Failure.Key})
	}
	return all
}

// RecordRun counts a run, and reports whether all scenarios are quiet now.
func (q *Quiet) RecordRun(ran explore.Ran) (done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := &q.scenarios[q.index[ran.Scenario]]
	before := len(l.seen)
	for _, f := range featuresOf(ran.Outcome) {
		l.seen[f]++
		switch l.seen[f] {
		case 1:
			l.singletons++
		case 2:
			l.singletons--
		}
	}
	l.novelty.Add(l.runs, len(l.seen)-before)
	l.runs, l.steps = l.runs+1, l.steps+max(ran.Outcome.Steps, 1)
	return !slices.ContainsFunc(q.scenarios, q.continues)
}

// quietRuns returns the number of runs since the last run that had a new feature.
func (l *learned) quietRuns() int { return l.runs - l.novelty.Last }

// expectedNovelty returns the Good-Turing estimate of the number of new features in the next run, divided by the
// steps of a run.
func (l *learned) expectedNovelty() float64 { return float64(l.singletons+1) / float64(l.steps+1) }

func (q *Quiet) continues(l learned) bool { return q.limit == 0 || l.quietRuns() < q.limit }

// Choose implements explore.Campaign.Choose: the scenarios that are not quiet take turns. open has the sorted indexes
// of the scenarios that may still run. It returns -1 if all of these are quiet.
func (q *Quiet) Choose(open []int) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.nextTurn(open)
}

// PreferNovel is like Choose, but gives two of three runs to the scenario that is expected to show the most new
// features. Every third run is assigned round-robin, so that no scenario starves.
func (q *Quiet) PreferNovel(open []int) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.choices++
	if q.choices%3 == 0 {
		return q.nextTurn(open)
	}
	best, most := -1, 0.0
	for _, i := range open {
		if l := &q.scenarios[i]; q.continues(*l) && l.expectedNovelty() > most {
			best, most = i, l.expectedNovelty()
		}
	}
	return best
}

func (q *Quiet) nextTurn(open []int) int {
	later, _ := slices.BinarySearch(open, q.last+1)
	for _, i := range slices.Concat(open[later:], open[:later]) {
		if q.continues(q.scenarios[i]) {
			q.last = i
			return i
		}
	}
	return -1
}

// Novelty returns, summed over all scenarios, the record of when runs had new features.
func (q *Quiet) Novelty() (sum planner.Novelty) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, l := range q.scenarios {
		sum = sum.Plus(l.novelty)
	}
	return sum
}
