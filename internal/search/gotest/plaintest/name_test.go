package plaintest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A user may copy the tests of several failures into one package, so their names must differ. Each case has the name of
// a test and a generated program, in which ";" separates the goroutines and "," the calls of one goroutine.
func TestDifferentProgramsHaveDifferentNames(t *testing.T) {
	long := strings.Repeat("Put,", 20)
	seen := map[string]string{}
	for _, c := range [][2]string{
		{"TestPool", "Put,Len;Close"}, {"TestPool", "Put;Len,Close"}, {"TestPool/full", "Put;Len,Close"},
		{"TestPool", long + "Len;Close"}, {"TestPool", long + "Len;Put"},
	} {
		name := testName(c[0], c[1])
		require.Empty(t, seen[name], name)
		require.LessOrEqual(t, len(name), maxName)
		seen[name] = c[1]
	}
	require.Contains(t, seen, "TestPool_full_Put_Len_then_Close")
}
