package equivalence

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// unsharedByScan is unsharedRows for the first list, by its definition.
func unsharedByScan(lists ...[]Row) (indexes []int) {
	count := func(rows []Row, wanted Row) (n int) {
		for _, row := range rows {
			if slices.Equal(row.Values, wanted.Values) {
				n++
			}
		}
		return n
	}
	for i, row := range lists[0] {
		earlier := count(lists[0][:i], row)
		if slices.ContainsFunc(lists, func(rows []Row) bool { return count(rows, row) <= earlier }) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func TestUnsharedRowsAgreeWithAScan(t *testing.T) {
	values := rapid.SampledFrom([]Value{{Null: true}, {}, {Text: "\x00"}, {Text: "\x01"}, {Text: "1"}, {Text: "2"}})
	rows := rapid.Map(rapid.SliceOfN(values, 2, 2), func(v []Value) Row { return Row{Values: v} })
	rapid.Check(t, func(t *rapid.T) {
		var table []Row
		for i := range rapid.IntRange(0, 200).Draw(t, "rows") {
			table = append(table, Row{Values: []Value{{Text: strconv.Itoa(i % 150)}, {Text: "1"}}})
		}
		changed := rapid.Custom(func(t *rapid.T) []Row {
			all := append(slices.Clone(table), rapid.SliceOfN(rows, 0, 3).Draw(t, "added")...)
			moved := rapid.IntRange(0, len(all)).Draw(t, "moved")
			return slices.Concat(all[moved:], all[:moved])[rapid.IntRange(0, min(2, len(all))).Draw(t, "deleted"):]
		})
		a, b, others := changed.Draw(t, "a"), changed.Draw(t, "b"), rapid.SliceOfN(changed, 0, 2).Draw(t, "others")

		inA, inB := unsharedRows(a, b, others...)
		require.Equal(t, unsharedByScan(append([][]Row{a, b}, others...)...), inA)
		require.Equal(t, unsharedByScan(append([][]Row{b, a}, others...)...), inB)
		require.Equal(t, unsharedByScan(a, b) == nil && unsharedByScan(b, a) == nil, sameRows(a, b))
	})
}

func TestOnlyEqualRowsShareAnIdentity(t *testing.T) {
	for _, pair := range [][2][]Value{
		{{{Null: true}}, {{Text: "\x01"}}},
		{{{Null: true}}, {{}}},
		{{{Text: "a\x00"}, {Text: "b"}}, {{Text: "a"}, {Text: "\x00b"}}},
	} {
		require.False(t, sameRows([]Row{{Values: pair[0]}}, []Row{{Values: pair[1]}}), "%+v", pair)
	}
}

func TestAChangeOfALargeTableAllocatesForFewRows(t *testing.T) {
	const size = 20_000
	var table []Row
	for i := range size {
		table = append(table, Row{Values: []Value{{Text: strconv.Itoa(i)}}})
	}
	updated := append(slices.Clone(table[1:]), Row{Values: []Value{{Text: "new"}}}) // PostgreSQL moves an updated row.
	require.Less(t, testing.AllocsPerRun(1, func() {
		removed, added := unsharedRows(table, updated)
		require.Equal(t, [][]int{{0}, {size - 1}}, [][]int{removed, added})
		require.False(t, sameRows(table, updated))
	}), float64(size/5))
}
