package search

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestASlowTestGetsLongerLimitsInTurns(t *testing.T) {
	c, longest := &candidate{}, 40*time.Second
	var limits []time.Duration
	for limit := c.nextLimit(time.Millisecond, longest); limit > 0; limit = c.nextLimit(time.Millisecond, longest) {
		limits = append(limits, limit/time.Second)
		c.baseline, c.limit = &run.Baseline{Obstacle: run.TooSlow}, limit
	}
	require.Equal(t, []time.Duration{1, 4, 16, 40}, limits)
	require.Equal(t, longest, (&candidate{}).nextLimit(time.Minute, longest), "a single test has all the time")
	require.Zero(t, (&candidate{baseline: &run.Baseline{}}).nextLimit(time.Second, longest), "it has been examined")
}

// concluded returns the result and the error of a search whose tests have these baselines, and one run each.
func concluded(t *testing.T, baselines ...run.Baseline) (Result, error) {
	s := New(t.Context(), Config{Out: io.Discard, Err: io.Discard})
	var all []*candidate
	for i, b := range baselines {
		test := run.Test{Package: gotest.Package{Path: "example.com/a"}, Name: "Test" + string(rune('A'+i))}
		all = append(all, &candidate{test: test, baseline: &b})
	}
	for _, test := range s.admit(all) {
		s.reports = append(s.reports, explore.Report{Scenario: test.Test.ScenarioName(), Runs: 1})
	}
	err := s.conclude()
	s.result.setStatuses()
	return s.result, err
}

func TestEveryTestHasAStatus(t *testing.T) {
	result, err := concluded(t,
		run.Baseline{}, run.Baseline{Obstacle: run.Skips}, run.Baseline{OnlySkips: true},
		run.Baseline{Obstacle: run.Differs, Problem: "it differs"}, run.Baseline{})
	require.NoError(t, err)
	result.Findings = []explain.Finding{{Package: "example.com/a", Test: "TestE/sub"}}
	result.setStatuses()
	statuses := map[string]Status{}
	for _, test := range result.Tests {
		statuses[test.Test] = test.Status
	}
	require.Equal(t, map[string]Status{
		"TestA": WasSearched, "TestB": WasSkipped, "TestC": WasSkipped, "TestD": CouldNotRun, "TestE": HasFailed,
	}, statuses)
	require.Equal(t, Coverage{Hardly: 2, Not: 3, Skipped: 2}, result.Coverage())
}

func TestWhatCheckedNothingIsNoPass(t *testing.T) {
	_, err := concluded(t, run.Baseline{Obstacle: run.Skips}, run.Baseline{OnlySkips: true})
	require.EqualError(t, err, "none of these tests can be searched")
	for _, obstacle := range []run.Obstacle{run.NoRun, run.TooSlow, run.Differs} {
		_, err = concluded(t, run.Baseline{}, run.Baseline{Obstacle: obstacle, Problem: "x", OwnCluster: true})
		require.ErrorContains(t, err, "could not run, and go test skips such tests: example.com/a.TestB")
	}
}
