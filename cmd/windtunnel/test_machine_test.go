package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The tests in testdata/cluster/machine check the simulated machine of each node, with its network and its disk.
func TestEachClusterNodeHasItsOwnSimulatedMachine(t *testing.T) {
	inClusterModule(t)
	code, out := testCommandLine(t, "test", "./machine", "--seed", "1", "--seeds", "2", "--for", "20m")
	require.Zero(t, code, out)
	require.Contains(t, out, "4 of 4 tests repeat exactly")
}
