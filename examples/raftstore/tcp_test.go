package raftstore

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/transport"
)

func newNode(t *testing.T, name string) *transport.Node {
	t.Helper()
	node, err := transport.New(transport.Config{Name: name})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, node.Stop(context.Background())) })
	return node
}

// startCluster starts a server on each disk, over TCP, and returns a client. The servers stop when the test ends.
func startCluster(t *testing.T, disks []core.Disk) (context.Context, *Client) {
	t.Helper()
	var servers []core.Address
	var starts []func()
	for i, disk := range disks {
		node := newNode(t, fmt.Sprint("s", i+1))
		endpoint, err := node.Env().Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		servers = append(servers, endpoint.Addr())
		starts = append(starts, func() {
			config := Config{Servers: servers, ID: uint64(i + 1), Tick: 5 * tick, SnapshotEvery: snapshotEvery}
			node.Start(func(env core.Env) { assert.NoError(t, Run(env, endpoint, disk, config)) })
		})
	}
	for _, start := range starts {
		start()
	}
	env := newNode(t, "client").Env()
	calls, err := rpc.Start(env, "127.0.0.1:0", rpc.Config{}, nil)
	require.NoError(t, err)
	ctx, cancel := env.WithTimeout(env.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx, NewClient(env, calls, servers, time.Second)
}

func configOf(id uint64, servers int) Config {
	return Config{Servers: make([]core.Address, servers), ID: id, Tick: tick, SnapshotEvery: snapshotEvery}
}

func TestValuesSurviveARestartOnRealDisks(t *testing.T) {
	var disks []core.Disk
	for id := range uint64(3) {
		disk, err := transport.OpenDisk(t.TempDir())
		require.NoError(t, err)
		_, err = openStorage(disk, configOf(id+1, 3))
		require.ErrorIs(t, err, ErrEmpty)
		require.NoError(t, Create(disk, configOf(id+1, 3)))
		disks = append(disks, disk)
	}
	const keys = snapshotEvery + 2
	t.Run("write", func(t *testing.T) {
		ctx, client := startCluster(t, disks)
		for i := range keys {
			require.NoError(t, client.Put(ctx, fmt.Sprint(i), fmt.Sprint("value ", i)))
		}
		require.ErrorIs(t, client.Put(ctx, "large", strings.Repeat("x", maxWrite)), rpc.Invalid)
	})
	t.Run("read", func(t *testing.T) {
		ctx, client := startCluster(t, disks)
		for i := range keys {
			value, _, err := client.Get(ctx, fmt.Sprint(i))
			require.NoError(t, err)
			require.Equal(t, fmt.Sprint("value ", i), value)
		}
	})
	_, err := openStorage(disks[0], configOf(1, 1))
	require.ErrorContains(t, err, "a cluster of 3 servers, not of 1")
	_, err = openStorage(disks[0], configOf(2, 3))
	require.ErrorContains(t, err, "belongs to server 1, not to 2")
	require.ErrorIs(t, Create(disks[0], configOf(1, 3)), fs.ErrExist)
}
