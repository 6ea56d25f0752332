package stats

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/wire"
)

// iteration returns the tally of one iteration with two requests, and a pause of a second between them.
func iteration() (t Tally) {
	for _, step := range []string{"list", "pay"} {
		answer := Sample{Latency: 2 * time.Millisecond, Service: time.Millisecond, Status: 200}
		t.Started(step)
		t.Step(step, answer)
		t.Request(answer)
	}
	t.Active(3 * time.Millisecond) // the duration of the iteration without its pause
	t.Sent(Sample{Latency: time.Second, Service: time.Second, SendLag: time.Millisecond, Status: 200})
	return t
}

func TestRequestsAreCountedSeparatelyFromTheirIterations(t *testing.T) {
	all, single := iteration(), Tally{}
	all.NotSent(NotStarted, 3)
	require.EqualValues(t, 1, all.Counts.OK)
	got := all.InRequests() // the measurements per request, not per iteration
	require.Equal(t, Counts{OK: 2, NotSent: [Reasons]uint64{NotStarted: 3}, Started: 2}, got.Counts)
	require.Less(t, got.Measures.Latency.Max(), time.Second, "a response time includes no pause")
	require.EqualValues(t, 1, got.Measures.SendLag.Count(), "only the first request has a planned time")
	require.Equal(t, Causes{{OK, 200, "", 2, ""}}, got.Causes)

	single.Sent(Sample{Started: 1})
	require.False(t, single.HasIterations())
	require.Equal(t, single.Counts, single.InRequests().Counts)
}

// A request and its step may be counted in different tallies, and so in different entries.
func TestARequestCountsOnceWhereverItsStepIsCounted(t *testing.T) {
	var step, request, sum Tally
	step.Step("pay", Sample{Status: 200})
	request.Request(Sample{Status: 200})
	require.True(t, sum.Merge(&step))
	require.True(t, sum.Merge(&request))
	require.EqualValues(t, 1, sum.InRequests().Counts.OK)
}

// A tally that an earlier version has stored has steps, but no Requests. Each of its steps counts as a request.
func TestStoredStepsWithoutRequestsCountAsRequests(t *testing.T) {
	stored, reported := iteration(), iteration()
	stored.Requests, stored.Counts.Started = nil, 0
	for i := range stored.Steps {
		stored.Steps[i].Counts.Started = 0
	}
	require.EqualValues(t, 2, stored.InRequests().Counts.OK)
	for _, order := range [][]*Tally{{&stored, &reported}, {&reported, &stored}} {
		var sum Tally
		for _, part := range order {
			require.True(t, sum.Merge(part))
		}
		got := sum.InRequests()
		require.EqualValues(t, 4, got.Counts.OK)
		require.EqualValues(t, 4, got.Measures.Latency.Count())
	}
}

// encoded has two fields of Counts, as they are on the wire and in ledgers. The encoding adds interrupted requests to
// the cancelled requests.
type encoded struct{ Unknown, Cancelled uint64 }

func (r *encoded) Fields(c *wire.Coder) {
	c.Uint64(3, &r.Unknown)
	c.Uint64(6, &r.Cancelled)
}

func TestInterruptedRequestsAreNoErrors(t *testing.T) {
	var tally Tally
	tally.Sent(Sample{Outcome: Interrupted, Cause: "stopped", Latency: time.Hour})
	tally.Sent(Sample{Outcome: Unknown, Cause: "timeout", Latency: time.Minute})
	require.Equal(t, Counts{Unknown: 1, Interrupted: 1}, tally.Counts)
	require.EqualValues(t, 1, tally.Measures.Latency.Count(), "an interrupted request has no response time")
	require.EqualValues(t, 2, tally.Counts.Sent())
	require.EqualValues(t, 1, tally.Counts.Errors())

	var old encoded
	require.NoError(t, wire.Unmarshal(wire.Marshal(&tally.Counts), &old))
	require.Equal(t, encoded{Unknown: 1, Cancelled: 1}, old)

}
