package search

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/redact"
	"github.com/windtunnel/windtunnel/internal/search/engine"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// timedSuite is a fake suite of tests that use goroutines. Each run of a test takes a fixed amount of virtual time.
type timedSuite struct {
	singleTests
	took map[string]time.Duration // the duration of one run, by test name
	// Config.MaxFor: how long the search may last to give each test a turn.
	maxFor time.Duration
	each   func(run.Test, overlay.Run, *run.Result) // may change the result of each run; may be nil
}

func (s timedSuite) Start(_ context.Context, t run.Test, p overlay.Run, _ run.Options) (r run.Result, _ error) {
	time.Sleep(min(s.took[t.Name], p.Timeout))
	r.TimedOut = s.took[t.Name] > p.Timeout
	r.Ran, r.Passed, r.Records.Uses, r.Records.Completed = true, !r.TimedOut, shm.UsesGoroutines, 1
	r.Records.Entries = []records.Entry{{Kind: records.Ended, Name: t.Name}}
	if s.each != nil {
		s.each(t, p, &r)
	}
	return r, nil
}

// search searches Test0, Test1 and so on, on one core. The lists in took are concatenated, and give the duration of one
// run of each test. search also returns the progress output.
func (s timedSuite) search(t *testing.T, limit time.Duration, took ...[]time.Duration) (e *Session, progress string) {
	p, printed := gotest.Package{Path: "example.com/a", Folder: t.TempDir()}, &strings.Builder{}
	s.took = map[string]time.Duration{}
	synctest.Test(t, func(t *testing.T) {
		e = New(t.Context(), Config{
			Suite: s, For: limit, MaxFor: s.maxFor, Parallel: 1, Base: 1, Verbose: true,
			Out: io.Discard, Err: printed,
		})
		e.build.Packages, e.build.secrets = []gotest.Package{p}, redact.New()
		var tests []run.Test
		for i, d := range slices.Concat(took...) {
			tests = append(tests, e.build.Test(p, fmt.Sprint("Test", i)))
			s.took[tests[i].Name] = d
		}
		e.scheduler.searchTests(tests)
	})
	return e, printed.String()
}

// testsOf returns the run durations of n equally fast tests.
func testsOf(n int, took time.Duration) []time.Duration {
	return slices.Repeat([]time.Duration{took}, n)
}

// countWithRuns returns how many tests have had at least the given number of runs.
func countWithRuns(e *Session, runs int) int {
	return len(slices.DeleteFunc(slices.Clone(e.roster.reports), func(r Report) bool { return r.Runs < runs }))
}

func TestAShortSearchCompletesItsCheapestTests(t *testing.T) {
	e, _ := timedSuite{}.search(t, 10*time.Second, testsOf(200, 5*time.Millisecond), testsOf(4, time.Hour))
	require.Greater(t, countWithRuns(e, engine.EnoughRuns), 25)
	require.Equal(t, 200, countWithRuns(e, 1))
}

func TestSlowBaselinesWaitForTheRunsOfQuickTests(t *testing.T) {
	e, _ := timedSuite{}.search(t, 20*time.Second, testsOf(40, 10*time.Millisecond), testsOf(2, time.Hour))
	require.Equal(t, 40, countWithRuns(e, engine.EnoughRuns))
	e, _ = timedSuite{}.search(t, time.Minute, testsOf(40, 20*time.Millisecond), testsOf(1, 2*time.Second))
	require.Equal(t, 41, countWithRuns(e, 1), "a slow test still gets its turn")
}

func TestEachTestGetsItsTurnIfTheUserSetsNoTimeLimit(t *testing.T) {
	patient := timedSuite{maxFor: run.GoTestTimeout}
	e, _ := patient.search(t, time.Minute, testsOf(100, 100*time.Millisecond), testsOf(1, 5*time.Second))
	require.Equal(t, 101, countWithRuns(e, engine.EnoughRuns))
	require.Less(t, e.scheduler.summary.Took, 7*time.Minute, "the search ends once each test has had its turn")

	for maxFor, doubts := range map[time.Duration]string{0: "", run.GoTestTimeout: "1 run did not end in time"} {
		e, _ = timedSuite{maxFor: maxFor}.search(t, time.Minute, testsOf(3, time.Millisecond), testsOf(1, time.Hour))
		require.Equal(t, 3, countWithRuns(e, engine.EnoughRuns))
		require.Equal(t, doubts, e.roster.outcomes[0].Account.Doubts())
	}
}

func TestFewSlowTestsShareAllTheTime(t *testing.T) {
	clusters := timedSuite{each: func(_ run.Test, _ overlay.Run, r *run.Result) { r.OwnCluster = true }}
	e, _ := clusters.search(t, time.Minute, testsOf(4, time.Second))
	require.Equal(t, 4, countWithRuns(e, 12))
	e, _ = clusters.search(t, time.Second, testsOf(1, 9*time.Second))
	require.Equal(t, 1, countWithRuns(e, 1))
	e, _ = clusters.search(t, 10*time.Second, testsOf(20, 10*time.Millisecond), testsOf(1, 3*time.Second))
	require.Len(t, e.roster.reports, 21, "each has a baseline")
}

func TestFirstFailureComesBeforeMostBaselines(t *testing.T) {
	for _, needsDelay := range []bool{true, false} {
		s := timedSuite{each: func(_ run.Test, p overlay.Run, r *run.Result) {
			if needsDelay == (p.DelaySeed != 0) {
				r.Passed, r.Records.Dump = false, "panic: no"
			}
		}}
		_, progress := s.search(t, 20*time.Second, testsOf(300, 20*time.Millisecond))
		require.Regexp(t, `^new failure after [12]s: example.com/a.Test`, progress)
	}
}

// When the time of the search is up, a test that always fails is not also built and tried with plain go test.
func TestNoPlainBuildTakesTheTimeOfTheSearch(t *testing.T) {
	s := timedSuite{each: func(_ run.Test, _ overlay.Run, r *run.Result) {
		r.Passed, r.Records.Dump = false, "panic: no"
	}}
	e, _ := s.search(t, time.Second, testsOf(1, time.Millisecond))
	require.Zero(t, e.roster.plainRunFailures)
	require.Len(t, e.roster.broken, 1)
}

func TestFailedAndSequentialTestsWaitUntilAllHaveHadARun(t *testing.T) {
	for _, isSequential := range []bool{true, false} {
		// seeds has the delay seeds that each test has run with. begunBefore is the number of tests that had begun when
		// one of the first ten tests, which are sequential or fail, got its third seed.
		seeds, begunBefore := map[string][]uint64{}, 0
		s := timedSuite{each: func(test run.Test, p overlay.Run, r *run.Result) {
			if !slices.Contains(seeds[test.Name], p.DelaySeed) {
				seeds[test.Name] = append(seeds[test.Name], p.DelaySeed)
			}
			if len(test.Name) > len("Test9") {
				return
			}
			if isSequential {
				r.Records.Uses = 0
			} else if p.DelaySeed != 0 {
				r.Passed, r.Records.Dump = false, "panic: no"
			}
			if len(seeds[test.Name]) > 2 && begunBefore == 0 {
				begunBefore = len(seeds)
			}
		}}
		s.search(t, 30*time.Second, testsOf(10, time.Millisecond), testsOf(100, 50*time.Millisecond))
		require.Equal(t, 110, begunBefore, "sequential: %t", isSequential)
	}
}
