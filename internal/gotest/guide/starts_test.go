package guide

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
)

func TestEachOperationOfAStartIsTriedBeforeAnyIsRepeated(t *testing.T) {
	kinds := []string{"crash", nodes.PowerCut}
	plans := startPlans(1, []nodes.Trigger{
		{Name: "a", Kinds: kinds, Operations: 5}, {Name: "b", Kinds: kinds, Operations: 5},
	})
	distinct, first := map[uint64]bool{}, map[uint8]bool{}
	for i, p := range plans {
		distinct[p.runID()] = true
		if i < 5 {
			first[p.Aims[0].Form.Operation] = true
		}
	}
	require.Len(t, plans, 20)
	require.Len(t, distinct, 20)
	require.Len(t, first, 5)
}
