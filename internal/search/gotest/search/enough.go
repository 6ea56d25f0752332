package search

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
)

// adviseTime returns a line that suggests a large enough --for, if tests are under-explored for lack of time.
func (s *scheduler) adviseTime(r Result) string {
	lacksTime := func(t Searchable) bool {
		// Hardly counts the under-explored tests. A test is inDoubt if it has no certain failure, but has runs that may
		// be failures.
		isFew := t.Runs < s.env.Seeds && !t.inDoubt() && Result{Tests: []Searchable{t}}.Coverage().Hardly > 0
		isFew = isFew && (t.Account.Passed > 0 || t.Account.Failed == 0) // A test that always fails gets no more runs.
		return t.Reason == noTime || strings.HasSuffix(t.Reason, tooSlowAdvice) || isFew
	}
	// Wanted is set in a search for a known failure, and s.round in a repeated search. Neither gets the advice.
	if !s.env.traits.AreGoTests || s.env.Wanted != nil || s.round.For != 0 || s.env.ctx.Err() != nil ||
		s.build.tree.Err() != nil || !slices.ContainsFunc(r.Tests, lacksTime) {
		return ""
	}
	var needs []time.Duration
	bound, unknown, cores := "about", 0, cmp.Or(s.env.Parallel, runtime.GOMAXPROCS(0))
	for _, c := range filterTests(s.all, func(c *candidate) bool { return !c.isSubtest }) {
		if s.build.tree.IsSerialized(c.test.Package) {
			cores = 1
		}
		switch b := c.baseline; {
		case b == nil:
			unknown++
		case b.Obstacle == run.TooSlow:
			bound, needs = "at least", append(needs, needOf(c.limit, false))
		case b.Obstacle == run.NoObstacle:
			needs = append(needs, needOf(max(b.Took, s.meanRun(c)), b.Alone))
		}
	}
	enough := strings.TrimSuffix(enoughTime(needs, unknown, cores, s.env.For).String(), "m0s")
	if !strings.HasSuffix(enough, "s") {
		enough += "m"
	}
	return fmt.Sprintf("a search of all tests needs %s --for %s at this speed\n", bound, enough)
}

// meanRun returns how long the runs of a test's campaign have taken on average, or 0.
func (s *scheduler) meanRun(c *candidate) time.Duration {
	for _, r := range s.roster.reports {
		if r.Scenario == c.test.ScenarioName() {
			return r.Progress.Spent / time.Duration(max(r.Progress.Runs, 1))
		}
	}
	return 0
}

// needOf returns the time for the baseline of a test, and for the runs after which it counts as searched. alone says
// that no other goroutine runs beside the test, so that it needs fewer runs.
func needOf(oneRun time.Duration, alone bool) time.Duration {
	const baselineRuns = 2
	if alone {
		return oneRun * (baselineRuns + enoughAloneRuns)
	}
	return oneRun * (baselineRuns + enoughRuns)
}

// enoughTime returns a round value of Config.For in which each test gets the time that it needs. unknown counts the
// tests that have not run; each is assumed to need the mean of needs. given is the time of this search, which was not
// enough.
func enoughTime(needs []time.Duration, unknown, cores int, given time.Duration) time.Duration {
	var sum, longest time.Duration
	for _, need := range needs {
		sum, longest = sum+need, max(longest, need)
	}
	sum += sum / time.Duration(max(len(needs), 1)) * time.Duration(unknown)
	// About half of a search goes to subtests, to groups of tests that share a process, and to tests that have had
	// enough runs, so the sum is doubled. A slow test gets only an equal share of the time, unless it needs less than a
	// quarter of the remaining time; see searchToMinimum.
	shares := time.Duration(min(2*(len(needs)+unknown), 6))
	enough := max(max(2*sum, shares*longest)/time.Duration(cores), given*3/2)
	unit := 10 * time.Second
	if enough > time.Minute {
		unit = time.Minute
	}
	return (enough + unit - 1).Truncate(unit)
}
