package protocol_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestTheRequestsOfAWorkflowIncludeADatacenterThatSentNone(t *testing.T) {
	var busy, idle stats.Tally
	busy.Request(stats.Sample{Status: 200})
	busy.Request(stats.Sample{Status: 200})
	busy.Sent(stats.Sample{Status: 200})
	idle.NotSent(stats.Cancelled, 5)
	for _, order := range [][]*stats.Tally{{&busy, &idle}, {&idle, &busy}} {
		var r protocol.WorkflowResult
		r.Count("a", order[0])
		r.Count("b", order[1])
		want := stats.Counts{OK: 2, NotSent: [stats.Reasons]uint64{stats.Cancelled: 5}}
		require.Equal(t, want, r.InRequests().Counts)
	}
}
