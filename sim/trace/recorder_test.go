package trace

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestALaterChoiceReplacesTheChoiceWithItsKey(t *testing.T) {
	first, second, again := Choice{Key: "b 0", Answer: 1}, Choice{Key: "a 0", Answer: 2}, Choice{Key: "b 0", Answer: 3}
	for keep, want := range map[int][]Choice{0: nil, 10: nil, All: {again, second}} {
		r := NewRecorder(keep)
		for _, c := range []Choice{first, second, again} {
			r.Choose(c)
		}
		require.Equal(t, want, r.Choices(), "keep %d", keep)
		for _, c := range want {
			kept, ok := r.Choice(c.Key)
			require.True(t, ok)
			require.Equal(t, c, kept)
		}
		_, ok := r.Choice("c 0")
		require.False(t, ok)
	}
}

// Choices are alike if their World, time, lane and text are equal. Their keys, answers and steps do not matter.
func TestChoicesAreAlikeByTheirDescriptionOnly(t *testing.T) {
	for other, want := range map[Choice]bool{
		{Key: "a 0", Answer: 1, Step: 2, Event: 3}: true,
		{World: 1}: false, {At: 1}: false, {Lane: "a"}: false, {Text: "is late"}: false,
	} {
		require.Equal(t, want, Choice{}.Alike(other), "%+v", other)
	}
}

func TestKeepingReportsWhetherEventsAreKept(t *testing.T) {
	for keep, want := range map[int]bool{0: false, 1: true, All: true} {
		r := NewRecorder(keep)
		require.Equal(t, want, r.Keeping(), "keep %d", keep)
	}
}

func TestSinceCountsLogLinesAndAcceptsAnyIndex(t *testing.T) {
	r, lane := NewRecorder(All), NewLane("g1/push")
	r.Add(1, 0, &lane, Step, 0, 0, 0)
	r.Log(1, 0, &lane, 1, "hello")
	r.Add(2, 0, &lane, Note, 1, 0, 0)
	all := r.Events()
	require.Len(t, all, 3)
	for n, want := range map[int][]Event{-1: all, 0: all, 2: all[2:], 3: {}, 4: {}} {
		require.Equal(t, want, r.Since(n), "since %d", n)
	}
	require.Equal(t, "g1/push", lane.Name())
}

func TestAStackBelongsToTheLastEventAndIsNotHashed(t *testing.T) {
	r, lane := NewRecorder(2), NewLane("a")
	r.Stand([]uintptr{1}) // Stand attaches a stack to the last event, but there is no event yet.
	for step := range uint64(3) {
		r.Add(step, 0, &lane, Step, 0, 0, 0)
	}
	hash := r.Hash()
	r.Stand([]uintptr{2})
	require.Nil(t, r.Events()[0].Stack)
	require.Equal(t, []uintptr{2}, r.Events()[1].Stack)
	require.Equal(t, hash, r.Hash())
}

func TestKindsAreWrittenAndReadByName(t *testing.T) {
	for kind := range KindCount {
		text, err := kind.MarshalText()
		require.NoError(t, err)
		require.Regexp(t, `^[a-z]+$`, string(text))
		var read Kind
		require.NoError(t, read.UnmarshalText(text))
		require.Equal(t, kind, read)
	}
	require.EqualError(t, new(Kind).UnmarshalText([]byte("3")), `trace: no kind of event is called "3"`)
}

func TestAnEventIsOneLineOfColumns(t *testing.T) {
	e := Event{Step: 12, At: 1500 * time.Microsecond, Lane: "g1/push", Kind: Note, Text: "pushed 3"}
	require.Equal(t, "    12 +0.001500s    g1/push              note    pushed 3", e.String())
}
