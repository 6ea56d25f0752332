package simtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestAFaultWithoutATargetPassesAndIsNamed(t *testing.T) {
	scenario := check.Scenario("crash", func(r *check.Run) {
		world := r.World(sim.Config{})
		world.AddNode("n", nil)
		require.NoError(r, world.Inject(sim.Faults{Kinds: []sim.FaultKind{sim.FaultCrash, sim.FaultPause}}))
		world.Run()
	})
	reports, err := explore.Campaign{Scenarios: []explore.Scenario{scenario}, Base: 1, Seeds: 3}.Explore(t.Context())
	require.NoError(t, err)
	require.Empty(t, reports[0].Found)
	lines := findings.AccountOf(reports[0]).Lines()
	require.Len(t, lines, 1)
	require.Contains(t, lines[0], `not checked: the fault "crash" can affect no node`)
}
