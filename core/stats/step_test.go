package stats

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/wire"
)

func TestStepsAreCountedByNameAndReachTheTotals(t *testing.T) {
	config := DefaultConfig()
	stream := Stream{Job: "j", Datacenter: "dc", Workflow: "shop", Attempt: 1}
	box, err := NewOutbox(DefaultOutboxConfig(stream, config), NewClock(At(time.Unix(1000, 0)), 0), 0)
	require.NoError(t, err)
	for i := range 3 {
		var tally Tally
		tally.Step("login", Sample{Service: 5 * time.Millisecond, Status: 200})
		tally.Step("pay", Sample{Outcome: Failed, Status: 503, Cause: "no <stock>", Err: errors.New("sold out")})
		tally.Sent(Sample{Outcome: Failed, Status: 503})
		require.False(t, tally.IsZero())
		require.NoError(t, box.Absorb(time.Duration(i)*time.Second, &tally))
	}
	box.Finish(3 * time.Second)

	collector, err := NewCollector("j", config, At(time.Unix(1000, 0)))
	require.NoError(t, err)
	source := Source{Worker: "w"}
	require.NoError(t, collector.Open(stream, source, At(time.Unix(1000, 0))))
	for _, sent := range box.Batch(3*time.Second, 100) {
		var e Entry
		require.NoError(t, wire.Unmarshal(wire.Marshal(sent), &e))
		require.NoError(t, collector.Apply(&e, source, At(time.Unix(1003, 0))).Err)
	}
	totals := collector.Totals()
	require.Len(t, totals, 1)
	require.EqualValues(t, 3, totals[0].Tally.Counts.Failed, "an iteration counts once")
	steps := totals[0].Tally.Steps
	require.Len(t, steps, 2)
	require.Equal(t, "login", steps[0].Name)
	require.EqualValues(t, 3, steps[0].Counts.OK)
	require.InEpsilon(t, 5*time.Millisecond, steps[0].Service.Quantile(0.5), 0.02)
	require.Equal(t, Causes{{Failed, 503, "no <stock>", 3, "sold out"}}, steps[1].Causes)
	windows := collector.TakeAll(At(time.Unix(1003, 0)))
	require.Len(t, windows, 4, "the fourth window has only the end of the stream")
	for _, w := range windows[:3] {
		pay := w.Parts[0].Tally.Steps[1]
		require.EqualValues(t, 1, pay.Counts.Failed)
		require.Empty(t, pay.Causes, "windows leave out the causes of steps, to keep pushes small")
	}
}

func TestAWorkflowHasABoundedNumberOfSteps(t *testing.T) {
	var tally Tally
	for i := range MaxSteps + 10 {
		tally.Step(strconv.Itoa(i), Sample{Status: i})
		tally.Step("one", Sample{Status: i, Cause: strings.Repeat("é", MaxCauseName)})
	}
	require.Len(t, tally.Steps, MaxSteps+1)
	last := tally.Steps[MaxSteps]
	require.Equal(t, OtherSteps, last.Name)
	sum := uint64(0)
	for _, s := range tally.Steps {
		sum += s.Counts.OK
		require.LessOrEqual(t, len(s.Causes), MaxStepCauses+1)
	}
	require.EqualValues(t, 2*(MaxSteps+10), sum, "none is lost")
}

func TestTheOtherStepsBucketDoesNotCountTowardMaxSteps(t *testing.T) {
	var tally Tally
	tally.Step(OtherSteps, Sample{})
	for i := range MaxSteps + 1 {
		tally.Step(strconv.Itoa(i), Sample{})
	}
	require.Len(t, tally.Steps, MaxSteps+1)
	require.EqualValues(t, 2, tally.Steps[0].Counts.OK)
}
