package series

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestARefusedConnectionDoesNotCountAsAResponse(t *testing.T) {
	const slow, quick = 200 * time.Millisecond, time.Millisecond
	answered := stats.Sample{
		Outcome: stats.Failed, Status: 500, Latency: slow, Service: slow, Phases: stats.Phases{FirstByte: slow},
	}
	refused := stats.Sample{Outcome: stats.Failed, Latency: quick, Service: quick, Phases: stats.Phases{Connect: quick}}
	plan := load.Plan{Rate: load.PerSecond(10), Duration: 3 * time.Second}
	r := New(Config{Window: time.Second, Plans: map[string]load.Plan{"wf": plan}})
	for k, responses := range []int{10, 2, 0} {
		p := stats.Part{Datacenter: "dc", Workflow: "wf"}
		for n := range 10 {
			s := map[bool]stats.Sample{true: answered, false: refused}[n < responses]
			p.Tally.Sent(s)
			p.Tally.Step("home", s)
			p.Tally.Request(s)
		}
		r.Callbacks().Windows([]stats.Window{{K: int64(k), Revision: 1, Parts: []stats.Part{p}}})
	}
	s := r.Series()
	for _, points := range [][]Point{s.Points, s.Steps[0].Points} {
		require.Equal(t, []uint64{10, 2, 0}, []uint64{points[0].Answered, points[1].Answered, points[2].Answered})
		require.InEpsilon(t, 200, *points[1].P50, 0.01)
		require.Nil(t, points[2].P50)
	}
	require.InDelta(t, 4, r.Throughput(), 0.01)
}
