package explore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestShrinkingGetsItsRunsOnABusyMachine(t *testing.T) {
	s := Shrinking{For: 10 * time.Second, MinRuns: 100}
	require.False(t, s.isSpent(5000, 9*time.Second))
	require.False(t, s.isSpent(99, time.Minute))
	require.True(t, s.isSpent(100, 10*time.Second))
	require.True(t, s.isSpent(99, 2*time.Minute))
}
