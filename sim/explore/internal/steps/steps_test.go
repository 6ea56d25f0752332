package steps

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// The Switch asks the replayer for 12 steps, and then the seeded chooser. Until it switches, Schedule must return the
// replayer's answers without copying them again at each step.
func TestSwitchCopiesItsScheduleOnce(t *testing.T) {
	answers := map[string]int{"stall g1 3": 2}
	s := NewSwitch(choice.NewReplayer(answers, nil), 12, choice.NewSeeded(1))
	var schedule choice.Schedule
	require.Zero(t, testing.AllocsPerRun(10, func() { // after one call that is not counted
		s.StepDone()
		schedule, _ = s.Schedule()
	}))
	require.Equal(t, choice.Schedule{Answers: answers}, schedule)
	s.StepDone()
	schedule, _ = s.Schedule()
	require.Empty(t, schedule.Answers)
	require.NotZero(t, schedule.Seed)
}
