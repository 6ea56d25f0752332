package load_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestLateStepsDoNotDisplaceEarlyOnes(t *testing.T) {
	steps := make([]load.Step, 2*stats.MaxSteps)
	for i := range steps {
		steps[i].Name = strconv.Itoa(i)
	}
	var tally load.Tally
	tally.Expect(load.Target{Iteration: &load.Iteration{Steps: steps}})
	for _, s := range steps[stats.MaxSteps:] {
		tally.Step(s.Name, load.Sample{})
	}
	tally.Step("0", load.Sample{})
	var got stats.Tally
	tally.Drain(&got)
	require.Len(t, got.Steps, 2)
	require.EqualValues(t, stats.MaxSteps, got.Steps[0].Counts.OK)
	require.Equal(t, "0", got.Steps[1].Name)
}
