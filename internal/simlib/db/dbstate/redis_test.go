package dbstate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

func TestBinaryRedisKeysAreEncodedAsOneWord(t *testing.T) {
	values := []string{"0", "s:\xff \x01", "-1", "\x00a", "v\x01", "0", "user:1", "-1", "é", ""}
	table := redisTable(values, nameFilter{})
	require.Equal(t, []equivalence.Row{
		{Values: []equivalence.Value{{Text: "0x733aff2001"}, {Text: "0x0061"}, {Text: "v\x01"}}},
		{Values: []equivalence.Value{{Text: "user:1"}, {Text: "é"}, {}}},
	}, table.Rows)
}
