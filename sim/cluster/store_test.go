package cluster

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecordNumbersAreParsedFromOutputAndListedAsRanges(t *testing.T) {
	printed := "opening\nhas 2\nhas 0\nhas 1 or more\nit has 9\nhas 1\r\nhas 7\nstored 5\nhas"
	has := slices.Sorted(maps.Keys(numbersAfter(printed, "has")))
	require.Equal(t, []int{0, 1, 2, 7}, has)
	require.Equal(t, "0 to 2, 7", formatRanges(has))
	require.Equal(t, "none", formatRanges(nil))
	require.Equal(t, "3, 5 to 6", formatRanges([]int{3, 5, 6}))
}
