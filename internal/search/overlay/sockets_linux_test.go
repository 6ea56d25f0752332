package overlay_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Calls on a real socket show no intermediate state, so a delay within a call on a simulated socket must not show any.
func TestCallsOfSocketsAreAtomic(t *testing.T) {
	run := buildPrograms(t)
	// One in ten points is delayed, a goroutine's first points more often, and one in 16 goroutines has a priority.
	run.Test, run.Strategy = "^TestSocketCallsAreAtomic$", overlay.Strategy{Every: 10, Early: 10, Ranked: 16}
	for seed := range uint64(100) {
		run.Seed, run.DelaySeed = seed+1, seed+1
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Passed, "seed %d: %s", run.Seed, result.Output)
	}
}
