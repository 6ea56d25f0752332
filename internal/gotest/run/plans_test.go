package run

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/gotest/guide"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestPlansAreKeptOnlyForReports(t *testing.T) {
	const simplest = 5001
	var plans Plans
	for i := range 10_000 {
		ran := explore.Ran{Index: i, Seed: uint64(i), Outcome: explore.Outcome{NonDefault: 2}}
		if i%2 == 1 {
			ran.Outcome.Failure = &explore.Failure{Key: "lost"}
		}
		if i == simplest {
			ran.Outcome.NonDefault = 1
		}
		plans.Add(ran.Seed, guide.Plan{Quiet: true})
		plans.Ended(ran)
	}
	require.Len(t, plans.bySeed, keptFailures+1)
	require.True(t, plans.Has(1))
	require.True(t, plans.Has(simplest))
}
