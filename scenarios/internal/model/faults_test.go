package model

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A task is due at 900 ms and runs at 1000 ms, when its delay is counted. A fault begins in between.
func TestATasksDelayCountsEvenIfAFaultBeginsDuringIt(t *testing.T) {
	const ms = time.Millisecond
	f := &faults{calmUntil: 980 * ms, delays: []delay{{0, 0}, {990 * ms, 0}, {1100 * ms, 100 * ms}}}
	require.Equal(t, 10*ms, f.took(870*ms, 1000*ms))
}
