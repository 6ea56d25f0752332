package planner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

func TestEachStartupOperationGetsAFaultBeforeAnyGetsTwo(t *testing.T) {
	kinds := []string{"crash", nodes.PowerCut}
	// startPlans returns the runs that interrupt the first start of a node. Each trigger here is such a start, with
	// five operations after which a fault can be injected.
	plans := startPlans(1, []nodes.Trigger{
		{Name: "a", Kinds: kinds, Operations: 5}, {Name: "b", Kinds: kinds, Operations: 5},
	})
	distinct, first := map[uint64]bool{}, map[uint8]bool{}
	for i, p := range plans {
		distinct[p.runID()] = true
		if i < 5 {
			first[p.Aims[0].Form.Operation] = true // the disk operation at which the power fails
		}
	}
	require.Len(t, plans, 20)
	require.Len(t, distinct, 20)
	require.Len(t, first, 5)
}

func TestAReadyMadeWorkloadGetsMoreRunsWithRandomFaults(t *testing.T) {
	// blindRuns counts the runs, out of 100, whose faults the seed alone draws. ofWorkload says that a built-in
	// workload of sim/cluster has asked for the faults.
	blindRuns := func(ofWorkload bool) (blind int) {
		g, kinds := New(Options{Cluster: true}), []string{"crash", nodes.PowerCut}
		for seed := range uint64(100) {
			require.True(t, g.Ready())
			index, plan := g.Next(seed)
			g.Ended(index, Observe(plan, overlay.Result{Passed: true}, []nodes.Trigger{
				{Name: "a during its first start", Kinds: kinds, Operations: 64},
				{Name: "a after sending GET / to b", Kinds: kinds, Times: 50, OfWorkload: ofWorkload},
			}))
			if plan.IsSeedOnly() {
				blind++
			}
		}
		return blind
	}
	require.Less(t, blindRuns(false), 35)
	require.Greater(t, blindRuns(true), 50)
}
