package search

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
)

// scheduler divides the time of a search between the first runs of tests and their campaigns.
type scheduler struct {
	env       *env
	build     *Build
	roster    *roster      // accounts for each test: how much it was searched, or why not
	splitter  *splitter    // divides suites into their subtests
	plain     *plainStep   // makes the plain runs
	watch     *searchWatch // prints and records what happens
	known     *knownFailures
	knowledge *Knowledge // what this search learns from its runs

	ownStarts       int               // how many of a test's first seeds run package initialization anew
	earlierProgress map[string]Memory // what earlier searches know about each package
	round           Round             // the zero value, except in Engine.SearchAgain
	began           time.Time         // when the clock of the search's time budget, Config.For, was started
	built           time.Duration     // the time that had already been spent on building programs at began
	took            time.Duration     // the time of the campaigns
	searchTime      time.Duration     // the time of searchTests, which includes the baselines
	overtime        time.Duration     // the time that does not count against the budget; see inOvertime

	all    []*candidate // tests and subtests
	shared *sharing     // the campaign of the candidates that were admitted; see admit
	pace   pace         // how long the baselines of each package have taken

	neighbors neighborhood // the results of running several tests in one process
}

// timeLeft returns how much of the time of the search is left. Building the program of a node does not count.
func (s *scheduler) timeLeft() time.Duration {
	left := s.env.For + s.overtime + s.build.Programs.Took() - s.built + s.shared.refunded - time.Since(s.began)
	if !s.build.Began.IsZero() && s.watch.latestFailure.Load() != nil {
		left -= reserveForReports(s.env.For, s.env.Shrink)
	}
	return left
}

// searchTests makes the baselines of tests, and searches the tests that can be searched. First each test gets enough
// runs to count as searched, then each subtest of a suite does, and then all share the remaining time.
func (s *scheduler) searchTests(all []run.Test) {
	s.began, s.built = time.Now().Add(-s.planningCharge()), s.build.Programs.Took()
	defer func(began time.Time) { s.searchTime = time.Since(began) }(time.Now())
	s.env.Recorder.OnSave(func() error {
		s.env.Recorder.CountAssertions(s.roster.tally.Counts(nil))
		return nil
	})
	s.watch.started, s.watch.printed = s.began, s.began
	s.watch.settleKnown(all) // A test needs no search if a failure file already shows the failure sought.
	s.shared = s.campaign().newSharing()
	s.shared.othersWait = true              // Tests that the campaign does not have yet will need time, too.
	tests := s.candidates(s.enumerate(all)) // enumerate first runs the systematic search.
	s.all = tests
	s.admitAll(tests, minRunTimeLimit)
	s.admitInOvertime(tests)
	s.admitDependent(tests) // the tests that pass only after earlier tests
	s.describeBaselines(tests)
	if s.env.Beside { // Tests run in groups, with the tests of their package that can disturb them.
		s.search(s.timeLeft()/4, focus{maxTimeNeeded: s.env.For, onlyFirst: true})
		s.neighbors = s.searchBeside(tests)
		s.finish(s.shared.finish(s.env.ctx))
		return
	}
	hasSuites := slices.ContainsFunc(tests, s.splitter.mayBeSuite) && !slices.ContainsFunc(tests, s.isUntried)
	s.shared.othersWait = hasSuites
	s.searchToMinimum()
	if hasSuites && s.env.ctx.Err() == nil {
		parts := s.candidates(s.splitter.split(tests, s.earlierProgress, s.timeLeft()/3))
		parts = slices.DeleteFunc(parts, s.isSettledPart)
		s.all = slices.Concat(tests, parts)
		if len(parts) > 0 {
			s.admitAll(parts, 0)
		}
		s.shared.othersWait = false
		s.searchToMinimum()
	}
	limit := max(s.timeLeft(), time.Millisecond)
	// The first runs may have taken all the time. Unless interleavings were enumerated, which s.roster.orders records,
	// give the campaign at least a quarter of the budget anyway.
	if len(s.roster.orders) == 0 {
		limit = max(limit, s.env.For/4-s.took)
	}
	reserved := s.neighborTime(tests, limit) // the time for running several tests together in one process
	s.search(limit-reserved, focus{})
	s.searchInOvertime()
	reports := s.shared.finish(s.env.ctx)
	s.neighbors = s.searchNeighbors(tests, reports, max(s.timeLeft(), reserved))
	s.finish(reports)
}

// finish hands the reports of the campaign to the roster, and accounts for the tests without a baseline.
func (s *scheduler) finish(reports []Report) {
	s.roster.reports = append(s.roster.reports, reports...)
	s.remember(reports)
	for _, c := range s.all {
		if !c.admitted && !s.isSettledPart(c) {
			s.roster.noteUnexamined(c)
		}
	}
}

// isSettledPart reports whether c is a subtest that needs no runs, because its suite already has the failure that the
// search looks for.
func (s *scheduler) isSettledPart(c *candidate) bool { return c.isSubtest && s.watch.isSettled(c.test) }

func (s *scheduler) isUntried(c *candidate) bool { return c.baseline == nil && !s.isSettledPart(c) }

// admitAll makes the baselines of tests in batches. Between two batches it searches the tests that have a baseline, so
// that a failure is found early, and a search that is too short for all tests still completes some. Slow tests come
// last. grace is how long a run may take even if less time is left, provided that no other test needs that time.
func (s *scheduler) admitAll(tests []*candidate, grace time.Duration) {
	share := max(s.timeLeft()/2, grace) * time.Duration(s.shared.Parallel) / time.Duration(max(len(tests), 1))
	share = max(share, s.env.traits.MinLimit)
	for b := (batch{share: share, grace: grace, length: firstBatch}); ; b.grace, b.length = 0, 2*b.length {
		began := time.Now()
		examined := s.examineBatch(filterTests(tests, s.isUntried), b)
		s.admit(examined)
		if !slices.ContainsFunc(tests, s.isUntried) || s.env.ctx.Err() != nil {
			break
		}
		turn := time.Since(began)
		s.search(min(turn, s.timeLeft())/3, focus{maxRun: turn / 8})
		// Other tests still wait for a baseline, so limit each test to twice its share of the remaining time, or to
		// twice the mean time of a baseline if that is longer.
		each := max(s.timeLeft()/time.Duration(len(tests)), turn/time.Duration(max(len(examined), 1)))
		s.searchCheapest(min(turn/2, s.timeLeft()), min(2*each*time.Duration(s.shared.Parallel), maxCheapNeed))
		if s.timeLeft() < 2*minQuickLimit {
			return
		}
	}
	// Give each quick test one run before the slow baselines: a test's first run is the most likely to find a failure.
	s.search(s.timeLeft()/2, focus{maxTimeNeeded: maxCheapNeed, onlyFirst: true})
	s.admitSlow(tests, share, grace)
}

// admitSlow gives longer limits to the tests that have exceeded their first limit, after the other tests have had their
// turn.
func (s *scheduler) admitSlow(tests []*candidate, share, grace time.Duration) {
	slow := filterTests(tests, func(c *candidate) bool { return c.slow() && !s.isSettledPart(c) })
	if len(slow) == 0 {
		return
	}
	if slices.ContainsFunc(slow, func(c *candidate) bool { return c.baseline.OwnCluster }) {
		// Leave most of the time to the slow baselines: if the baseline of a cluster does not finish, the search ends
		// with an error.
		s.searchCheapest(s.timeLeft()/8, maxCheapNeed)
	} else {
		s.searchCheapest(s.timeLeft()*3/4, maxCheapNeed)
		s.search(s.timeLeft()/3, focus{maxRun: minFirstLimit})
		if !s.shared.finished() {
			grace = 0
		}
	}
	s.admit(s.examineSlow(slow, share, grace))
}

// filterTests returns the tests for which keep is true.
func filterTests(tests []*candidate, keep func(*candidate) bool) []*candidate {
	return slices.DeleteFunc(slices.Clone(tests), func(c *candidate) bool { return !keep(c) })
}

// admit adds the examined tests that can be searched to the campaign, and accounts for the others.
func (s *scheduler) admit(examined []*candidate) {
	if s.env.ctx.Err() != nil {
		return
	}
	for _, c := range examined {
		c.admitted = true
	}
	examined = slices.DeleteFunc(examined, s.splitter.needsSuite)
	for _, c := range examined {
		c.before = s.earlierProgress[c.test.Package.Path].resume(c.test.Name, *c.baseline)
		if c.suspected { // The test has failed in the plain run.
			c.before = Progress{}
		}
	}
	searched := s.roster.admit(examined)
	for i, test := range searched {
		isSeen := func(k *knownFailure) bool { return k.seen != nil && k.covers(test.Test.ScenarioName()) }
		searched[i].failed = test.failed || !test.part && slices.ContainsFunc(*s.known, isSeen)
	}
	s.shared.add(searched)
	for _, c := range examined {
		s.watch.recordBaseline(c)
	}
}

// describeBaselines prints what the first runs of tests have shown.
func (s *scheduler) describeBaselines(tests []*candidate) {
	examined := filterTests(tests, func(c *candidate) bool { return c.admitted })
	if !s.env.traits.ShowsFirstRuns && len(examined) > 0 {
		s.env.detailf("%s\n", describeRepeats(examined))
	}
	s.roster.printLeftGoroutines(examined)
}

// searchToMinimum continues the campaign until each test counts as searched, unless that would take much of the time.
func (s *scheduler) searchToMinimum() {
	reserved := s.timeLeft() / 4
	within := reserved * time.Duration(s.shared.Parallel)
	s.searchCheapest(s.timeLeft()-reserved, maxCheapNeed)
	s.search(s.timeLeft()-reserved, focus{maxTimeNeeded: within})
}

// searchCheapest gives under-explored tests enough runs to count as searched, for as many tests as fit into limit. It
// leaves out the tests that need more time than maxNeed. The needed time is an estimate, so each round plans only half
// of what is left.
func (s *scheduler) searchCheapest(limit, maxNeed time.Duration) {
	for until := time.Now().Add(limit); ; limit = time.Until(until) {
		before := s.watch.runs
		yieldToUntried(s.shared.tests, s.shared.othersWait)
		among := cheapest(s.shared.tests, limit*time.Duration(s.shared.Parallel)/2)
		s.search(limit, focus{maxTimeNeeded: maxNeed, among: among})
		if s.watch.runs == before {
			return
		}
	}
}

// search continues the campaign for the time limit. Only the tests that f selects get runs; the zero focus selects all.
func (s *scheduler) search(limit time.Duration, f focus) {
	started := time.Now()
	s.shared.minSlice = minSliceOf(len(s.all), s.env.For)
	s.shared.explore(s.env.ctx, limit, f)
	s.took += time.Since(started)
}

func (s *scheduler) campaign() Campaign {
	return Campaign{
		Base: s.env.Base, Seeds: s.env.Seeds, Parallel: s.env.Parallel,
		Each: s.watch.onRun, NewFailure: s.watch.newFailure, Tally: &s.roster.tally, OwnStarts: s.ownStarts,
		LongDelays: s.env.LongDelays, UntilQuiet: s.env.UntilQuiet, Knowledge: s.knowledge, Until: s.round.Until,
		Settled: s.watch.isSettled, Busy: s.env.Busy, Planner: s.round.Planner, Exhaustive: s.env.Exhaustive,
	}
}

// loadProgress reads the progress of earlier searches. It does nothing without Config.Resume, because a given base seed
// must always lead to the same runs.
func (s *scheduler) loadProgress() {
	s.earlierProgress = map[string]Memory{}
	if !s.env.Resume || s.env.With.IsSet() { // With has the servers of --with, whose data may change at any time.
		return
	}
	for _, p := range s.build.Packages {
		if p.Binary == "" {
			continue
		}
		flags := slices.Concat(s.build.Test(p, "").Args, s.env.Args, []string{fmt.Sprint(s.env.Outside, s.env.Leaks)})
		memory, err := LoadMemory(p, s.build.cache, flags)
		if err != nil {
			s.env.Warn(err)
			continue
		}
		s.earlierProgress[p.Path] = memory
	}
}

// remember stores the progress of this search for the next search.
func (s *scheduler) remember(reports []Report) {
	for _, report := range reports {
		test := s.roster.tests[report.Scenario]
		failed := report.Diverged != nil || len(report.Unknown) > 0
		failed = failed || len(report.Found) > 0 && !s.known.areAccepted(report.Report)
		if memory := s.earlierProgress[test.Package.Path]; memory.Tests != nil {
			memory.Note(test.Name, s.roster.baselineOf[report.Scenario], report.Progress, failed)
		}
	}
	for _, memory := range s.earlierProgress {
		if err := memory.Write(); err != nil {
			s.env.Warn(fmt.Errorf("the next call will not know what was searched: %w", err))
			return
		}
	}
}
