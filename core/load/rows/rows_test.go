package rows_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/wire"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

func TestRowsComeOutAsTheyWerePacked(t *testing.T) {
	columns := []string{"E-Mail address", "pass word", "ünused"}
	values := [][]string{{"a@x", "p,\"1\n", "1"}, {"", "ü", "2"}, {"c@x", "${raw}", "3"}}
	packed, err := rows.Pack(columns, values, func(column string) bool { return column != "ünused" })
	require.NoError(t, err)
	require.NoError(t, packed.Validate())
	var sent rows.Table
	require.NoError(t, wire.Unmarshal(wire.Marshal(&packed), &sent))
	opened, err := sent.Open()
	require.NoError(t, err)
	for i, row := range values {
		for _, name := range []string{"E-Mail address", "e-mail ADDRESS"} {
			got, ok := opened.Value(uint64(i), name)
			require.True(t, ok)
			require.Equal(t, row[0], got)
		}
		got, _ := opened.Value(uint64(i), "Pass Word")
		require.Equal(t, row[1], got)
	}
	_, ok := opened.Value(0, "ünused")
	require.False(t, ok, "a column that the job does not use is not packed")
	_, ok = opened.Value(3, "pass word")
	require.False(t, ok)
}

func TestEachPassOverATableUsesEveryRowOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		count := rapid.Uint64Range(1, 300).Draw(t, "count")
		table := rows.Table{Columns: []string{"a"}, Count: count, Order: rows.Shuffled}
		round := rapid.Uint64Range(0, 1<<40).Draw(t, "round")
		seen := map[uint64]bool{}
		for i := range count {
			row, ok := table.Row(round*count + i)
			require.True(t, ok)
			require.Less(t, row, count)
			seen[row] = true
		}
		require.Len(t, seen, int(count))
	})
}

func TestRowsFollowTheOrderOfTheTable(t *testing.T) {
	table := rows.Table{Columns: []string{"a"}, Count: 1000, Order: rows.Shuffled}
	order := func(round uint64) string {
		var out strings.Builder
		for i := range table.Count {
			row, _ := table.Row(round*table.Count + i)
			fmt.Fprintln(&out, row)
		}
		return out.String()
	}
	require.NotEqual(t, order(0), order(1), "each round has its own order")
	fixed, sum := 0, uint64(0)
	for i := range table.Count {
		row, _ := table.Row(i)
		if row == i {
			fixed++
		}
		if i < table.Count/2 {
			sum += row
		}
	}
	require.Less(t, fixed, 10, "about one row keeps its place by chance")
	require.InDelta(t, 500, sum/500, 50, "the first half of a round has rows from the whole file")

	table.Order = rows.InOrder
	row, ok := table.Row(2001)
	require.True(t, ok)
	require.EqualValues(t, 1, row)
	table.Once = true
	_, ok = table.Row(1000)
	require.False(t, ok)
	row, ok = table.Row(999)
	require.True(t, ok)
	require.EqualValues(t, 999, row)
}

func TestATableOutOfBoundsIsRefused(t *testing.T) {
	good := rows.Table{Columns: []string{"a", "b"}, Count: 2}
	require.NoError(t, good.Validate())
	for want, change := range map[string]func(*rows.Table){
		"0 columns":          func(t *rows.Table) { t.Columns = nil },
		"0 rows":             func(t *rows.Table) { t.Count = 0 },
		"Order(9)":           func(t *rows.Table) { t.Order = 9 },
		"must be at most 20": func(t *rows.Table) { t.Packed = make([]byte, rows.MaxPacked+1) },
		"both called":        func(t *rows.Table) { t.Columns = []string{"ä b", "Ä B"} },
		"column 2":           func(t *rows.Table) { t.Columns = []string{"a", ""} },
		"4194304 values": func(t *rows.Table) {
			t.Count = rows.MaxRows
			for i := range 5 {
				t.Columns = append(t.Columns, fmt.Sprint(i))
			}
		},
	} {
		bad := good
		change(&bad)
		require.ErrorContains(t, bad.Validate(), want)
	}
	// The packed rows that a peer sends may be more or fewer than the table's Count says.
	for _, count := range []uint64{1, 3} {
		packed, err := rows.Pack([]string{"a"}, [][]string{{"x"}, {"y"}}, nil)
		require.NoError(t, err)
		packed.Count = count
		_, err = packed.Open()
		require.Error(t, err)
	}
	_, err := rows.Pack([]string{"a"}, [][]string{{strings.Repeat("x", rows.MaxText+1)}}, nil)
	require.ErrorContains(t, err, "more than 16777216 bytes")

	noise := make([]byte, 2*rows.MaxPacked)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	_, err = rows.Pack([]string{"a"}, [][]string{{string(noise)}, nil}, nil) // Pack must stop at the first row.
	require.ErrorContains(t, err, "compress to more than 2097152 bytes")
}
