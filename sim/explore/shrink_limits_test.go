package explore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// If shrinking has had fewer than MinRuns runs and little CPU time, it may last up to 12 times For. The arguments of
// isSpent are the number of runs, the real time and the CPU time.
func TestShrinkingGetsMoreTimeOnABusyMachine(t *testing.T) {
	s := Shrinking{For: 10 * time.Second, MinRuns: 100}
	require.False(t, s.isSpent(5000, 9*time.Second, time.Minute))
	require.False(t, s.isSpent(99, time.Minute, 9*time.Second))
	require.True(t, s.isSpent(99, 10*time.Second, 10*time.Second), "an idle machine gets no overtime")
	require.True(t, s.isSpent(100, 10*time.Second, 0))
	require.True(t, s.isSpent(99, 2*time.Minute, 0))
}
