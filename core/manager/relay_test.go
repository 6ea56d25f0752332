package manager

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

func TestARelayFitsIntoOneMessageHoweverLargeItsEntriesAre(t *testing.T) {
	entry := stats.Entry{Causes: stats.Causes{{Example: strings.Repeat("x", 10_000)}}}
	report := protocol.Report{Entries: make([]stats.Entry, 100)}
	for i := range report.Entries {
		report.Entries[i] = entry
	}
	size := len(wire.Marshal(&report))
	var b buffer
	for range 10 {
		b.add(&report, size)
	}
	config := DefaultConfig()
	require.InDelta(t, float64(10*size)/float64(config.relayBytes()), b.fill(config), 0.001)
	taken := 0
	for len(b.reports) > 0 {
		relay := protocol.Relay{Reports: b.take(config.RelayMost)} // the most entries in one relay
		require.Less(t, len(wire.Marshal(&relay)), core.DefaultMessageLimit)
		taken += len(relay.Reports)
	}
	require.Equal(t, 10, taken)
	require.Zero(t, b.entries+b.bytes+len(b.sizes))
}

func TestReportsAreRelayedInOrderAndWithinTheNumberOfEntries(t *testing.T) {
	var b buffer
	for i, n := range []int{3, 2, 5, 9} {
		b.add(&protocol.Report{Incarnation: uint64(i), Entries: make([]stats.Entry, n)}, 1)
	}
	for _, want := range [][]uint64{{0, 1}, {2}, {3}} {
		var got []uint64
		for _, r := range b.take(5) {
			got = append(got, r.Incarnation)
		}
		require.Equal(t, want, got)
	}
}
