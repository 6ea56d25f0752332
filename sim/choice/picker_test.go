package choice

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// lastInLine picks the task at the end of the queue, and leaves other choices to the seed.
type lastInLine struct{ Seeded }

func (l lastInLine) Picker() Picker { return l }

func (lastInLine) Next(ready []Ready, _ Touched) int { return len(ready) - 1 }

// A Picker decides which ready task runs next. A Recorder stores its decisions as ranks: task priorities that reproduce
// the same order in a replay.
func TestARecorderKeepsThePicksOfItsChooserAsRanks(t *testing.T) {
	require.Nil(t, PickerOf(NewSeeded(1)))
	require.Nil(t, PickerOf(NewRecorder(NewSeeded(1))))

	recorder := NewRecorder(lastInLine{NewSeeded(1)})
	ready := []Ready{{Stream: NewStream(Pick, "a"), N: 3, Arrival: 1}, {Stream: NewStream(Pick, "b"), Arrival: 2}}
	ranker, ok := PickerOf(recorder).(Ranker)
	require.True(t, ok)
	require.Equal(t, 1, ranker.Next(ready, 0))
	ranker.Ranked(ready[0], 1)
	require.Equal(t, map[string]int{"pick a 3": 1}, recorder.Answers())
	require.EqualValues(t, 1, recorder.Asked())
}
