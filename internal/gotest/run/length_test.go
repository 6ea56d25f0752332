package run

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestAShortWorkloadExplainsOnlyFailuresOfTheTestItself(t *testing.T) {
	after := func(short bool, f explore.Failure) bool {
		return Result{Verdict: verdict.Verdict{Failure: &f}, short: short}.mayNeedFullLength()
	}
	require.True(t, after(true, explore.Failure{Who: "test"}))
	require.False(t, after(false, explore.Failure{Who: "test"}))
	require.False(t, after(true, explore.Failure{Who: "a"}))
	require.False(t, after(true, explore.Failure{Who: "test", Kind: string(verdict.DataRace)}))
}
