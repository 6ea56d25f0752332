package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

func TestRecordedChoicesAreDelays(t *testing.T) {
	delay, ok := DelayOf("stall g123 17", 2)
	require.True(t, ok)
	require.Equal(t, overlay.Delay{Goroutine: 123, Point: 17, Kind: overlay.MinStall}, delay)
	delay, ok = DelayOf("pick g123 0", overlay.MaxRank)
	require.True(t, ok)
	require.Equal(t, overlay.Delay{Goroutine: 123, Kind: overlay.MaxRank}, delay)
	for _, key := range []string{"seed program 0", "stall a/b 17", "stall g1", "stall g99999999999 1", "stall g1 0"} {
		_, ok := DelayOf(key, 1)
		require.False(t, ok, key)
	}
	_, ok = DelayOf("stall g123 17", int(overlay.MaxLongStall)+1)
	require.False(t, ok)
}

func TestDelayUntilATimerDoesNotShrinkToAStall(t *testing.T) {
	want := overlay.Delay{Goroutine: 123, Point: 17, Kind: overlay.Deadline}
	key := ChoiceOf(want).Key()
	require.Equal(t, "stall g123.deadline 17", key)
	delay, ok := DelayOf(key, int(overlay.Deadline))
	require.True(t, ok)
	require.Equal(t, want, delay)
	_, ok = DelayOf(key, int(overlay.MaxLongStall))
	require.False(t, ok)

	choices := map[string]int{key: int(overlay.Deadline)}
	require.True(t, NeedsDeadline(choices))
	require.False(t, NeedsLongDelay(choices))
}
