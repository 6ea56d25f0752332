package model

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// faults.netElapsed returns the time between two moments, without the delays of tasks and without the time after the
// first fault (firstDisturbance). Here a task is due at 900 ms but runs at 1000 ms, and a fault begins in between. The
// task's delay of 100 ms is sampled only after that, and must still be subtracted from the 110 ms before the fault.
func TestATasksDelayCountsEvenIfAFaultBeginsDuringIt(t *testing.T) {
	const ms = time.Millisecond
	// Each delay is a sample: a time, and the total of all delays until then.
	f := &faults{firstDisturbance: 980 * ms, delays: []delay{{0, 0}, {990 * ms, 0}, {1100 * ms, 100 * ms}}}
	require.Equal(t, 10*ms, f.netElapsed(870*ms, 1000*ms))
}
