package rows_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load/rows"
)

func TestARowHasTheValuesOfThePackedColumns(t *testing.T) {
	table, err := rows.Pack([]string{"Name", "unused", "city"}, [][]string{{"ann", "x", "Rome"}, {"bob", "y", ""}},
		func(column string) bool { return column != "unused" })
	require.NoError(t, err)
	opened, err := table.Open()
	require.NoError(t, err)
	require.Equal(t, []string{"Name", "city"}, opened.Columns())
	row, err := opened.Row(1)
	require.NoError(t, err)
	opened.Close() // The row stays valid.
	for _, c := range []struct {
		column, value string
		ok            bool
	}{{"Name", "bob", true}, {"NAME", "bob", true}, {"city", "", true}, {"unused", "", false}} {
		value, ok := row.Value(c.column)
		require.Equal(t, c.value, value, c.column)
		require.Equal(t, c.ok, ok, c.column)
	}
	_, ok := rows.Row{}.Value("Name")
	require.False(t, ok)
}

func TestPlaceholdersNameColumnsInAnyLetterCase(t *testing.T) {
	table := rows.Table{Columns: []string{"Name", "Age"}, JSON: []string{"Age"}}
	for name, want := range map[string][2]bool{"name": {true, false}, "AGE": {true, true}, "city": {false, false}} {
		require.Equal(t, want, [2]bool{table.Has(name), table.IsJSON(name)}, name)
	}
}

func TestATableWithColumnsButNoRowsIsNotZero(t *testing.T) {
	require.True(t, new(rows.Table).IsZero())
	require.False(t, (&rows.Table{Columns: []string{"a"}}).IsZero())
}

func TestATableFitsIntoAJobUpToEachBound(t *testing.T) {
	for _, c := range []struct {
		columns, count, packed int
		fits                   bool
	}{
		{1, rows.MaxRows, rows.MaxPacked, true}, {1, rows.MaxRows + 1, 0, false}, {1, 1, rows.MaxPacked + 1, false},
		{8, rows.MaxValues / 8, 0, true}, {8, rows.MaxValues/8 + 1, 0, false},
	} {
		table := rows.Table{Columns: make([]string, c.columns), Count: uint64(c.count), Packed: make([]byte, c.packed)}
		require.Equal(t, c.fits, table.Fits(), "%+v", c)
	}
}

func TestOrdersAreNamedAsInJobFiles(t *testing.T) {
	for order, want := range map[rows.Order]string{rows.InOrder: "sequential", rows.Shuffled: "random", 2: "Order(2)"} {
		require.Equal(t, want, order.String())
		require.Equal(t, order != 2, order.Known(), want)
	}
}
