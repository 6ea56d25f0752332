package overlay_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestBubblesAndParallelSubtestsPassUnderAnyDelays(t *testing.T) {
	run := buildPrograms(t)
	run.Test, run.Strategy = "^Test(Bubble|ParallelBubbles|ParallelSubtests)$", overlay.Strategy{Every: 4, Ranked: 8}
	for seed := range uint64(100) {
		run.DelaySeed = seed
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && result.Passed, "seed %d: %s", seed, result.Output)
	}
	run.Test, run.FirstModel = "^TestParallelSubtests$", true
	result, err := run.Start(t.Context())
	require.NoError(t, err)
	require.Contains(t, string(result.Output), "runs before its parent has returned")
}
