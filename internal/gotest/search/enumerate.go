package search

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// An Enumeration is the systematic search of one test, which precedes its random runs.
type Enumeration interface {
	// Continue does the next part of it, and begins nothing new after a moment.
	Continue(ctx context.Context, until time.Time) Enumerated
	Orders() Orders
}

// Enumerated is the result of a part of an Enumeration.
type Enumerated struct {
	Found      []explore.Found
	Assertions []overlay.Assertion
	More       bool
}

// Orders says how far an Enumeration has come.
type Orders struct {
	Count int    `json:"count"`
	All   bool   `json:"all"`
	Bound string `json:"bound,omitempty"` // why these are not all
	// NeverMet says that the service seems to have one worker, so that no number of runs is enough.
	NeverMet   bool `json:"never_met,omitempty"`
	SharesData bool `json:"-"`
}

// randomRuns returns how many of its random runs a test still gets, for the races that no order has.
func (o Orders) randomRuns(seeds int) int {
	switch {
	case !o.All:
		return seeds
	case !o.SharesData:
		return seeds / 100
	}
	return (seeds + 9) / 10
}

// enumerate continues the enumerations of tests in rounds, so that each gets its likeliest orders before any gets all.
func (s *scheduler) enumerate(tests []Searched, limit time.Duration) {
	began, all := time.Now(), map[int]Enumeration{}
	var open []int
	for i, t := range tests {
		if e := s.env.Suite.Enumerate(t.Test); e != nil {
			all[i], open = e, append(open, i)
		}
	}
	var mu sync.Mutex // guards open, parts, the roster and the watch
	for parts := 0; len(open) > 0; {
		round := slices.Sorted(slices.Values(open))
		open = nil
		inParallel(s.env.Parallel, len(round), func(i int) {
			if time.Since(began) >= limit || s.env.ctx.Err() != nil {
				return
			}
			part := all[round[i]].Continue(s.env.ctx, began.Add(limit))
			mu.Lock()
			defer mu.Unlock()
			if part.More {
				open = append(open, round[i])
			}
			parts++
			s.noteEnumerated(tests[round[i]].Test.ScenarioName(), part)
			s.watch.progress("orders have run in %s", textfmt.Plural(parts, "cluster"))
		})
	}
	for i, e := range all {
		s.roster.orders[tests[i].Test.ScenarioName()], tests[i].orders = e.Orders(), e.Orders()
	}
	s.took += time.Since(began)
}

func (s *scheduler) noteEnumerated(scenario string, part Enumerated) {
	s.roster.tally.Add(part.Assertions)
	s.roster.enumerated[scenario] = append(s.roster.enumerated[scenario], part.Found...)
	if len(part.Found) == 0 { // A merge of shards takes a test without any run for one that was not searched.
		s.env.Recorder.Saw(explore.Ran{Scenario: scenario})
	}
	for _, found := range part.Found {
		s.env.Recorder.Saw(explore.Ran{Scenario: scenario, Outcome: found.Outcome})
		first := s.roster.examined[scenario].Found
		if first == nil || !first.Outcome.Failure.Same(found.Outcome.Failure) {
			s.watch.newFailure(scenario, found)
		}
	}
}
