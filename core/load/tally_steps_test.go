package load_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// A Tally counts the first stats.MaxSteps steps of a target by name, and all further steps together, even if the
// further steps end first.
func TestTheFirstStepsOfATargetAreCountedByNameEvenIfOthersEndFirst(t *testing.T) {
	steps := make([]load.Step, 2*stats.MaxSteps)
	for i := range steps {
		steps[i].Name = strconv.Itoa(i)
	}
	var tally load.Tally
	tally.Expect(load.Target{Iteration: &load.Iteration{Steps: steps}})
	for _, s := range steps[stats.MaxSteps:] {
		tally.Step(s.Name, load.Sample{})
	}
	tally.Step("0", load.Sample{})
	var got stats.Tally
	tally.Drain(&got)
	require.Len(t, got.Steps, 2)
	require.EqualValues(t, stats.MaxSteps, got.Steps[0].Counts.OK)
	require.Equal(t, "0", got.Steps[1].Name)
}

func TestTheRequestsOfAnIterationAreCountedApartFromIt(t *testing.T) {
	var tally load.Tally
	tally.Sending("login")
	var got stats.Tally
	tally.Drain(&got)
	require.Equal(t, stats.Counts{Started: 1}, got.Counts, "a request counts as started before it ends")
	require.Len(t, got.Steps, 1)
	require.Equal(t, "login", got.Steps[0].Name)
	require.Equal(t, stats.Counts{Started: 1}, got.Steps[0].Counts)

	tally.Request(load.Sample{Counted: true, Sent: 1, End: 4, Status: 200}) // Counted: by Sending, above
	tally.Request(load.Sample{Sent: 4, End: 9, Outcome: stats.Failed, Status: 500})
	tally.Active(8) // the duration of an iteration without its pauses
	tally.Drain(&got)
	require.Equal(t, stats.Counts{Started: 2}, got.Counts, "each is started once, and no iteration has ended")
	require.Equal(t, stats.Counts{OK: 1, Failed: 1}, got.Requests.Counts)
	service := &got.Requests.Measures.Service
	require.Equal(t, []time.Duration{3, 5, 8}, []time.Duration{service.Min(), service.Max(), got.Requests.Active.Max()})
}

// A request that is sent long after its planned time counts as a stall of the worker at once, and not only when its
// iteration ends.
func TestALateRequestShowsAStallBeforeItsIterationEnds(t *testing.T) {
	const second = core.Instant(time.Second)
	var tally load.Tally
	tally.Request(load.Sample{Sent: second / 100, End: second, Status: 200})
	tally.Request(load.Sample{Sent: 3 * second, End: 4 * second, Status: 200})
	var got stats.Tally
	tally.Drain(&got)
	require.EqualValues(t, 1, got.Requests.Measures.Stalls.Count())
	require.Equal(t, 3*time.Second, got.Requests.Measures.Stalls.Max())
}
