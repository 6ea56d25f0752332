package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

func TestOnlyServersOfOneDatabaseHaveServerTraffic(t *testing.T) {
	installed := func(kind control.GuestKind, program string) *node {
		return &node{program: control.Request{Guest: &control.Guest{Kind: kind}, Program: program}}
	}
	postgres, redis, python := installed(control.Postgres, ""), installed(control.Redis, ""), installed("", "python3")
	require.True(t, isServerTraffic(postgres, postgres))
	require.True(t, isServerTraffic(installed("", "/usr/bin/redis-sentinel"), redis))
	require.False(t, isServerTraffic(postgres, redis))
	require.False(t, isServerTraffic(python, python))
	require.False(t, isServerTraffic(installed("", "pgbouncer"), postgres))
	require.False(t, isServerTraffic(installed("", "redis-cli"), redis))
	require.False(t, isServerTraffic(&node{program: control.Request{Program: "./postgres"}}, postgres), "it is in Go")
}
