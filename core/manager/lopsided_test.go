package manager

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// The load that a lost worker has not run moves to the worker with the most free cores.
func TestTheRestOfALostWorkerGoesWhereMostCoresAreFree(t *testing.T) {
	all := members{
		{name: "busy", cores: 64, held: 63, health: live}, {name: "gone", cores: 9, health: dead},
		{name: "idle", cores: 2, health: live}, {name: "full", cores: 8, held: 8, health: live},
	}
	// spare picks the worker for the successor. Its argument is the minimum version of the job format.
	require.Equal(t, "idle", all.spare(0).name)
}

// A request that was delayed on its way may carry the deadline from before the last extension. It must not shorten the
// deadline.
func TestADeadlineNeverMovesBack(t *testing.T) {
	j, second := &job{}, core.Instant(time.Second)
	require.True(t, j.extend(20*second))
	require.False(t, j.extend(10*second))
	require.False(t, j.extend(20*second))
	require.Equal(t, 20*second, j.endsAt())
	require.True(t, j.extend(21*second))
}
