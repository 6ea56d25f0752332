package sockets

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// Each virtual user with its own connection needs a file descriptor and a local port.
func TestUsersNeedFilesAndPorts(t *testing.T) {
	require.NoError(t, limits{}.check(100_000, 100_000))
	require.NoError(t, limits{files: 1100, ports: 500}.check(1000, 500))
	require.ErrorContains(t, limits{files: 1024}.check(1000, 10), "only 1024 files: raise the limit to 1100")
	require.ErrorContains(t, limits{ports: 499}.check(1000, 500), "only 499 local ports")
}

func TestOnlyUsersWithOwnConnectionsReserveThem(t *testing.T) {
	a := load.Assignment{Plan: load.WithUsers(load.Stage{To: 20, For: time.Second})}
	for own, want := range map[bool]int64{false: 0, true: 20} {
		a.Target.OwnConnections = own
		release, err := Reserve(&a)
		require.NoError(t, err)
		require.Equal(t, want, reserved.Load())
		release()
		require.Zero(t, reserved.Load())
	}
}
