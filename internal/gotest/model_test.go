package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestFailureFilesKeepTheirModel(t *testing.T) {
	for _, first := range []bool{false, true} {
		test := Test{firstModel: first}
		require.Equal(t, first, test.runOf(0, choice.Schedule{}).FirstModel)
		outcome := test.outcome(overlay.Result{Passed: true}, false)
		outcome.Failure = &explore.Failure{}
		require.Equal(t, first, hasFirstModel(explore.NewFile("a", "random", 1, outcome, nil)))
	}
}
