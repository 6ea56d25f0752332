package choice_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// A Schedule describes a chooser as data, so that another process can make its choices. An answer is the alternative
// that is picked for a choice.
func TestScheduleOfAReplayerHasItsAnswersAndItsFallbacksSeed(t *testing.T) {
	answers := map[string]int{"stall g1 3": 2}
	s, _, ok := choice.ScheduleOf(choice.NewReplayer(answers, nil))
	require.True(t, ok)
	require.Equal(t, choice.Schedule{Answers: answers}, s)

	s, _, ok = choice.ScheduleOf(choice.NewReplayer(answers, choice.NewSeeded(1)))
	require.True(t, ok)
	require.Equal(t, answers, s.Answers)
	require.NotZero(t, s.Seed)

	_, _, ok = choice.ScheduleOf(struct{ choice.Chooser }{choice.NewSeeded(1)})
	require.False(t, ok, "a chooser without a Schedule method has no schedule")
}

func TestAnswersOfAnotherProcessAreRecorded(t *testing.T) {
	replayer := choice.NewReplayer(map[string]int{"stall g1 3": 2, "stall g1 4": 1}, nil)
	recorder := choice.NewRecorder(replayer)
	_, report, ok := choice.ScheduleOf(recorder)
	require.True(t, ok)
	report(choice.Choice{Kind: choice.Stall, Stream: choice.NewStream(choice.Stall, "g1"), N: 3, Alternatives: 3}, 2)
	require.Equal(t, map[string]int{"stall g1 3": 2}, recorder.Answers())
	require.Equal(t, []string{"stall g1 4"}, replayer.NeverAsked())
}

func TestScheduleOfSeededHasANonZeroSeedAndRecordsNothing(t *testing.T) {
	for seed := range uint64(4) {
		seeded := choice.NewSeeded(seed)
		before, ok := seeded.Schedule()
		require.True(t, ok)
		require.NotZero(t, before.Seed)
		seeded.Answered(choice.Choice{Stream: choice.NewStream(choice.Pick, "g1"), Alternatives: 2}, 1)
		after, _ := seeded.Schedule()
		require.Equal(t, choice.Schedule{Seed: before.Seed}, after)
	}
}

// countedSchedule counts how often its schedule is copied.
type countedSchedule struct {
	*choice.Replayer
	copies int
}

func (c *countedSchedule) Schedule() (choice.Schedule, bool) {
	c.copies++
	return c.Replayer.Schedule()
}

func TestRecordingAnAnswerDoesNotCopyTheSchedule(t *testing.T) {
	next := &countedSchedule{Replayer: choice.NewReplayer(nil, nil)}
	_, report, _ := choice.ScheduleOf(choice.NewRecorder(choice.NewRecorder(next)))
	report(choice.Choice{Kind: choice.Stall, Stream: choice.NewStream(choice.Stall, "g1"), Alternatives: 3}, 2)
	require.Equal(t, 1, next.copies)
}
