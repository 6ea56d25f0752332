package gotest

import (
	"cmp"
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Search runs tests under many schedules. Tests with more to find get more time.
type Search struct {
	Base     uint64 // seed
	Seeds    int    // maximum number of runs of each test
	For      time.Duration
	Parallel int // 0: one run per core
	// Each is called with every run when it ends, by one goroutine at a time.
	Each func(explore.Ran)
	// NewFailure is called with the first failure of every key of a test, never concurrently with Each.
	NewFailure func(scenario string, found explore.Found)
	Tally      *assertions.Tally // counts the assertions of each seed; nil: nobody wants to know
}

// Searched is a test with what is known of it.
type Searched struct {
	Test   Test
	Took   time.Duration // a run without delays
	Alone  bool          // no other goroutine runs beside it
	Before Progress      // of earlier calls
}

// Report is what a search has found of a test.
type Report struct {
	explore.Report
	Progress Progress // of this search
}

// Explore returns the reports of the tests, in their order. Those that got no run have none in their report.
func (s Search) Explore(ctx context.Context, tests []Searched) ([]Report, error) {
	if len(tests) == 0 {
		return nil, nil
	}
	shared := s.share(tests)
	campaign := explore.Campaign{
		Base: s.Base, Seeds: s.Seeds, For: s.For, Parallel: s.Parallel, Collect: true, TwinEvery: 64,
		Each: s.Each, NewFailure: s.NewFailure, Choose: shared.choose,
	}
	for i, test := range tests {
		test.Test.saw = func(seed uint64, r overlay.Result, took time.Duration) { shared.saw(i, seed, r, took) }
		campaign.Scenarios = append(campaign.Scenarios, test.Test.Scenario(ctx))
	}
	found, err := campaign.Explore(ctx)
	if err != nil {
		return nil, err
	}
	reports := make([]Report, len(found))
	for i, report := range found {
		reports[i] = Report{report, shared.tests[i].minus(tests[i].Before)}
	}
	return reports, nil
}

// sharing divides the runs of a search.
type sharing struct {
	until    time.Time
	parallel int           // runs at a time
	share    time.Duration // of each test

	mu    sync.Mutex
	tests []contender
	seen  []seen
	tally *assertions.Tally
}

// seen is what the runs of a test had.
type seen struct {
	seeds  map[uint64]bool
	orders map[uint64]int // number of runs
}

func (s Search) share(tests []Searched) *sharing {
	parallel := cmp.Or(s.Parallel, runtime.GOMAXPROCS(0))
	shared := &sharing{
		until: time.Now().Add(s.For), parallel: parallel, tally: cmp.Or(s.Tally, &assertions.Tally{}),
		share: s.For * time.Duration(parallel) / time.Duration(len(tests)),
	}
	for _, test := range tests {
		shared.tests = append(shared.tests, contender{Progress: test.Before, alone: test.Alone, took: test.Took})
		shared.seen = append(shared.seen, seen{map[uint64]bool{}, map[uint64]int{}})
	}
	return shared
}

// choose returns the test that gets the next run.
func (s *sharing) choose(open []int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	left := time.Until(s.until) * time.Duration(s.parallel)
	chosen := next(open, s.tests, budget{s.share, left})
	if chosen >= 0 {
		s.tests[chosen].begun++
		s.tests[chosen].active++
	}
	return chosen
}

// saw notes a run that has ended. Some seeds run more than once.
func (s *sharing) saw(test int, seed uint64, r overlay.Result, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, seen := &s.tests[test], s.seen[test]
	t.Spent += took
	if seen.seeds[seed] {
		return
	}
	seen.seeds[seed] = true
	t.active--
	t.Runs++
	s.tally.Add(r.Assertions)
	seen.orders[r.Order]++
	switch seen.orders[r.Order] {
	case 1:
		t.Once++
	case 2:
		t.Once--
	}
}
