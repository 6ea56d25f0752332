package dbstate

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

func TestAnUnusedSequenceGetsTheValueJustBeforeItsStart(t *testing.T) {
	// A row of classes has an OID, a name, a kind (S for a sequence), and the last value of a sequence.
	classes := [][]string{
		{"1", "up", "S", "NULL"}, {"2", "down", "S", "NULL"}, {"3", "used", "S", "7"}, {"4", "table", "r", "8192"},
	}
	sequences := [][]string{{"1", "100", "10"}, {"2", "-1", "-5"}, {"3", "1", "1"}} // OID, start, increment
	require.Equal(t, map[string]int64{"up": 99, "down": 0, "used": 7}, parseSequences(classes, sequences))
}

// The texts are transaction snapshots of PostgreSQL, in the format xmin:xmax:open transactions.
func TestASnapshotShowsAnEarlierOpenTransaction(t *testing.T) {
	for text, wantOpen := range map[string]bool{"9:9:": false, "5:9:5,7": true} {
		latest, hasOpen := parseSnapshot(dbwire.Rows{Values: [][]string{{text}}})
		require.EqualValues(t, 8, latest)
		require.Equal(t, wantOpen, hasOpen)
	}
}

func TestTextInAByteaIsComparedAsText(t *testing.T) {
	// read returns the text by which a bytea column with the given content is compared.
	read := func(content string) string {
		return relation{}.table([][]string{{fmt.Sprintf(`=\x%x`, content)}}).Rows[0].Values[0].Text
	}
	const document = `{"n": 1, "at": "2026-03-11"}`
	require.Equal(t, document, read(document))
	require.Equal(t, `\x6162`, read("ab"))
	require.Equal(t, fmt.Sprintf(`\x%xff`, document), read(document+"\xff"))
}
