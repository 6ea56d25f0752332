package load

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
)

// The measured statistics leave out a request that was planned in the warm-up, which ends at time 0 here. They count a
// quick failure without a response, but leave out its time.
func TestWhatIsMeasuredOfARequest(t *testing.T) {
	const second, ms = core.Instant(time.Second), core.Instant(time.Millisecond)
	for name, c := range map[string]struct {
		sample         Sample
		counted, timed uint64 // 1 if the measured statistics count the request, and 1 if they have its time
	}{
		"planned in the warm-up":    {Sample{Planned: -1, Sent: second, End: 9 * second, Status: 200}, 0, 0},
		"planned after the warm-up": {Sample{End: ms, Status: 200}, 1, 1},
		"an error of the target":    {Sample{End: ms, Outcome: stats.Failed, Status: 503}, 1, 1},
		"refused":                   {Sample{End: ms, Outcome: stats.Failed}, 1, 0},
		"closed at once":            {Sample{End: ms, Outcome: stats.Unknown}, 1, 0},
		"closed after a long wait":  {Sample{End: 2 * second, Outcome: stats.Unknown}, 1, 1},
		"a short timeout":           {Sample{End: ms, Outcome: stats.Unknown, Cause: CauseTimeout}, 1, 1},
	} {
		tally, drained := Tally{Now: func() core.Instant { return 0 }}, stats.Tally{}
		for _, s := range []Sample{{Status: 200}, c.sample} {
			tally.Step("pay", s)
			tally.Request(s)
			tally.Done(s)
		}
		tally.Drain(&drained)
		require.EqualValues(t, 2, drained.Measures.Latency.Count(), "%s: the whole job has every request", name)
		m := cmp.Or(drained.Measured, &drained)
		for _, n := range []stats.Counts{m.Counts, m.Steps[0].Counts, m.Requests.Counts} {
			require.Equal(t, 1+c.counted, n.Sent(), name)
		}
		for _, times := range []stats.Sketch{m.Measures.Latency, m.Steps[0].Service, m.Requests.Measures.Latency} {
			require.Equal(t, 1+c.timed, times.Count(), name)
		}
	}
}

func TestAMeasuredStepIsCarriedIfItsIterationBeganInTheWarmUp(t *testing.T) {
	tally, drained := Tally{Now: func() core.Instant { return 0 }, WarmUpEnd: 10}, stats.Tally{}
	for _, s := range []Sample{
		{Planned: 9, Offset: 5}, {Planned: 15, Offset: 5}, {Planned: 12, Offset: 5, Outcome: stats.NotSent},
		{Planned: 14, Offset: 5, Held: true}, {Planned: 14, Offset: 5, Settled: true}, {Planned: 10, Offset: 1},
	} {
		tally.Step("poll", s)
	}
	tally.Drain(&drained)
	require.EqualValues(t, 2, drained.Measured.Steps[0].Carried, "only the last two")
}
