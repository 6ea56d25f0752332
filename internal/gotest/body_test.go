package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestPatternOfSubtestsIsThatOfTheUser(t *testing.T) {
	require.Equal(t, "^TestX$", Test{Name: "TestX"}.Pattern())
	require.Equal(t, "^TestX$/load", Test{Name: "TestX/load"}.Pattern(),
		"go test -run TestX/load runs TestX/load_twice, too")
	require.Equal(t, "^TestX$/a|^TestX$/b/c", Test{Name: "TestX/a|b/c"}.Pattern())
}

func TestPackagesHaveBinariesOfTheirOwn(t *testing.T) {
	require.NotEqual(t, Package{Path: "example.com/a/b"}.binaryName(), Package{Path: "example.com/a_b"}.binaryName())
}

// Outside of the seeded scheduler, nothing would keep the test from reaching other machines.
func TestRefusedConnectionsAreNotTriedForReal(t *testing.T) {
	account := sample().account(overlay.Result{Notes: []string{"refused tcp x"}})
	_, err := sample().Confirm(t.Context(), overlay.Overlay{}, account, &explore.Failure{}, nil)
	require.EqualError(t, err, "it wants connections to other machines: refused tcp x")
}
