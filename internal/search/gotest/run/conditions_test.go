package run

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The conditions of a run are its time of day, and whether TCP reads are split into short reads. By default, neither is
// changed.
func TestDefaultChoicesHaveUsualConditions(t *testing.T) {
	require.Zero(t, chooseClockShift(choice.NewReplayer(nil, nil)))
	require.Zero(t, chooseTCPSplits(choice.NewReplayer(nil, nil)))
}

// Failure files store the choices, so these times must not change.
func TestTimesOfDay(t *testing.T) {
	for b, want := range map[beginning]string{
		usualTime: "10h17m36s", beforeMidnight: "23h59m59.934464s", afterMidnight: "65.536ms",
		beforeHour: "10h59m59.934464s", beforeMinute: "10h17m59.934464s", beforeSecond: "10h17m36.934464s",
		anyTime: "823.974ms",
	} {
		require.Equal(t, want, b.timeOfDay(10).String())
	}
}

func TestRunsBeginOnOneDateAndOftenNearMidnight(t *testing.T) {
	lastHour, lastMillisecond, firstHour, split := 0, 0, 0, 0
	for seed := range uint64(1000) {
		at := usualTimeOfDay + chooseClockShift(choice.NewSeeded(seed))
		require.True(t, 0 <= at && at < day, at)
		switch {
		case at > day-time.Millisecond:
			lastMillisecond++
		case at > day-time.Hour:
			lastHour++
		case at < time.Hour:
			firstHour++
		}
		if chooseTCPSplits(choice.NewSeeded(seed))[0] != 0 {
			split++
		}
	}
	require.Greater(t, lastMillisecond, 20)
	require.Greater(t, lastHour, 150)
	require.Greater(t, firstHour, 80)
	require.InDelta(t, 250, split, 60)
}

func TestAReportHasOnlyTheConditionsThatItsFailureNeeds(t *testing.T) {
	choices := explore.Choices{"config time-of-day 0": 1, "config short-reads 0": 1, "config short-reads 1": 1}
	both := narrative.Conditions{Began: time.Unix(1, 0), ShortReads: []narrative.ShortRead{{Got: 1, Whole: 2}}}
	for name, c := range map[string]struct {
		fails func(shifted, split bool) bool
		want  narrative.Conditions
	}{
		"neither": {func(_, _ bool) bool { return true }, narrative.Conditions{}},
		"time":    {func(shifted, _ bool) bool { return shifted }, narrative.Conditions{Began: both.Began}},
		"either":  {func(a, b bool) bool { return a || b }, narrative.Conditions{ShortReads: both.ShortReads}},
		"both":    {func(a, b bool) bool { return a && b }, both},
	} {
		require.Equal(t, c.want, neededConditions(both, choices, func(fewer explore.Choices) bool {
			chooser := choice.NewReplayer(fewer, nil)
			return c.fails(chooseClockShift(chooser) != 0, chooseTCPSplits(chooser)[0] != 0)
		}), name)
	}
}
