package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func rangeOf[T cmp.Ordered](values ...T) string {
	return fmt.Sprint(slices.Min(values), " to ", slices.Max(values))
}

// Users choose their timeouts by the bounds of the injected faults, which package sim/cluster documents. A wider bound
// fails correct programs, and a narrower bound hides bugs. Do not edit this table: give a fault with other bounds a new
// name.
func TestFaultsKeepTheirReleasedBounds(t *testing.T) {
	for _, bound := range []struct{ name, released, now string }{
		{"the length of a fault", "100ms to 12.8s", rangeOf(shortestEpisode, shortestEpisode<<(episodeLengths-1))},
		{"SlowLinks", "1ms to 100ms", rangeOf(slowLinks[:]...)},
		{"SlowDisks", "1ms to 1s", rangeOf(slowDisks[:]...)},
		{"BadLookups", "100ms to 10s", rangeOf(slowLookups[:]...)},
		{"Clocks", "10ms to 30s", rangeOf(clockSkews[:]...)},
		{"FailingDisks, of 1000 operations", "1 to 200", rangeOf(failingDisks[:]...)},
		{"Partitions, of 1000 packets", "20 to 600", rangeOf(lossyLinks[:]...)},
		{"StalledReplies and PausedReaders", "20ms to 12s", rangeOf(replyDelays[:]...)},
		{"the grace period of Restarts", "30s", gracePeriod.String()},
		// The map leads from a fault of single replies to a broader kind of fault. Enabling the broader kind also
		// enables the fault of replies.
		{"included kinds", "map[lost reply:cut paused reader:pause stalled reply:slow link]", fmt.Sprint(impliedBy)},
	} {
		require.Equal(t, bound.released, bound.now, bound.name)
	}
}
