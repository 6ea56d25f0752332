package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// inDeadlinesModule changes to a copy of the module whose tests depend on timers.
func inDeadlinesModule(t *testing.T) {
	t.Helper()
	need.Compiler(t)
	enterModule(t, "testdata/deadlines")
}

// The search finds bugs that need a timer to expire between two operations of a goroutine.
func TestGuidedSearchPutsADeadlineBetweenTwoSteps(t *testing.T) {
	inDeadlinesModule(t)
	out, failures := searchGuided(t, "Bug", "--seeds", "80")
	require.Len(t, failures, 4, out)
	for _, finding := range []string{"LosesAToken: leak", "Hangs: deadlock", "Leaks: leak", "Crashes: crash"} {
		require.Contains(t, out, "TestBug"+finding)
	}
	for path, file := range failures {
		code, replayed := testCommandLine(t, "test", "--replay", path)
		require.Equal(t, 1, code, replayed)
		require.Contains(t, replayed, file.Failure.Key)
	}
}

// A correct test that fails only because a delay makes its timeout expire is not reported as a bug.
func TestGuidedSearchDismissesWhatFollowsFromATimeout(t *testing.T) {
	inDeadlinesModule(t)
	out, failures := searchGuided(t, "Correct", "--seeds", "80")
	require.Empty(t, failures, out)

	out, failures = searchGuided(t, "CorrectWatchdogFails", "--seeds", "80", "--long-delays")
	require.Contains(t, out, "TestCorrectWatchdogFails: depends on timing")
	for path := range failures {
		code, replayed := testCommandLine(t, "test", "--replay", path)
		require.Equal(t, 1, code, replayed)
	}
}
