package sim

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyThreeFaultsAreLimitedToDatagrams(t *testing.T) {
	kinds := faultsOf(true) // the default kinds of a realistic network: all kinds before FaultPowerCut
	require.Len(t, kinds, int(FaultPowerCut))
	limited := slices.DeleteFunc(kinds, func(k FaultKind) bool { return !k.Datagrams() })
	require.ElementsMatch(t, []FaultKind{FaultLoss, FaultDuplicate, FaultReorder}, limited)
	require.False(t, FaultKindCount.Datagrams())
}
