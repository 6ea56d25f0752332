package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStepAtReturnsTheStepNearestToATime(t *testing.T) {
	windows := []window{{3, 10, 20}, {70, 1000, 1010}} // each is a step, and the times at which it begins and ends
	for at, want := range map[time.Duration]uint64{0: 3, 15: 3, 22: 3, 998: 70, 1005: 70, 1012: 70} {
		require.Equal(t, want, stepAt(windows, at), at)
	}
	require.Zero(t, stepAt(nil, 1))
}
