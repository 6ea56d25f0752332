package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/db/dbwire"
)

func TestAnUnusedSequenceIsNextToItsFirstValue(t *testing.T) {
	classes := [][]string{
		{"1", "up", "S", "NULL"}, {"2", "down", "S", "NULL"}, {"3", "used", "S", "7"}, {"4", "table", "r", "8192"},
	}
	sequences := [][]string{{"1", "100", "10"}, {"2", "-1", "-5"}, {"3", "1", "1"}}
	require.Equal(t, map[string]int64{"up": 99, "down": 0, "used": 7}, parseSequences(classes, sequences))
}

func TestASnapshotShowsAnEarlierOpenTransaction(t *testing.T) {
	for text, wantOpen := range map[string]bool{"9:9:": false, "5:9:5,7": true} {
		latest, hasOpen := parseSnapshot(dbwire.Rows{Values: [][]string{{text}}})
		require.EqualValues(t, 8, latest)
		require.Equal(t, wantOpen, hasOpen)
	}
}
