package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// madeUpFailure writes a failure file for a run that did not fail. Without choices, the file describes the default
// schedule of a scenario.
func madeUpFailure(t *testing.T, choices explore.Choices) string {
	t.Helper()
	file := explore.NewFile("broken-connections", "random", 1, explore.Outcome{
		Failure: &explore.Failure{Key: "once", Invariant: true, Message: "made up"},
	}, choices)
	path, err := file.Write(t.TempDir())
	require.NoError(t, err)
	return path
}

func TestReplayStopsAtAStepAndShowsEveryNode(t *testing.T) {
	t.Parallel()
	code, out, problems := windtunnel(t, "replay", madeUpFailure(t, explore.Choices{}), "--until", "300")
	require.Zero(t, code, "%s%s", out, problems)
	require.Contains(t, out, "step 300, +")
	for _, line := range []string{
		"g1: incarnation 0, steady clock ", "  g1/upkeep waits for a signal",
		"  w-a1/heartbeat waits for a signal, continues at +", "the last 20 of ",
	} {
		require.Contains(t, out, line)
	}
	require.NotContains(t, out, "\n   301 +", "an event after the step")
}

func TestReplayStopsAtTheFirstEventWithAText(t *testing.T) {
	t.Parallel()
	failure := madeUpFailure(t, explore.Choices{})
	code, out, problems := windtunnel(t, "replay", failure, "--break", "w-a1 heartbeat answered")
	require.Zero(t, code, "%s%s", out, problems)
	require.Regexp(t, `w-a1/heartbeat +note +heartbeat answered\n$`, out)

	code, out, _ = windtunnel(t, "replay", failure, "--break", "no event has this text")
	require.Zero(t, code)
	require.Regexp(t, `^no such event: the run ended at step \d+ without a failure\n$`, out)

	code, _, problems = windtunnel(t, "replay", failure, "--break", "x", "--explain")
	require.Equal(t, 2, code)
	require.Contains(t, problems, "need a complete run")
}
