package explore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestShrinkingGetsItsRunsOnABusyMachine(t *testing.T) {
	s := Shrinking{For: 10 * time.Second, MinRuns: 100}
	require.False(t, s.isSpent(5000, 9*time.Second, time.Minute))
	require.False(t, s.isSpent(99, time.Minute, 9*time.Second))
	require.True(t, s.isSpent(99, 10*time.Second, 10*time.Second), "an idle machine gets no overtime")
	require.True(t, s.isSpent(100, 10*time.Second, 0))
	require.True(t, s.isSpent(99, 2*time.Minute, 0))
}
