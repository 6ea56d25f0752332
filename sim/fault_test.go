package sim

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyThreeFaultsAreLimitedToDatagrams(t *testing.T) {
	kinds := faultsOf(true)
	require.Len(t, kinds, int(FaultPowerCut))
	limited := slices.DeleteFunc(kinds, func(k FaultKind) bool { return !k.Datagrams() })
	require.ElementsMatch(t, []FaultKind{FaultLoss, FaultDuplicate, FaultReorder}, limited)
	require.False(t, FaultKindCount.Datagrams())
}
