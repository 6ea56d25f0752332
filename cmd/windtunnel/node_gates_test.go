//go:build unix

package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// startEtcd starts an etcd cluster, which ends with the test.
func startEtcd(t *testing.T, members int, flags ...string) *etcdcluster.Cluster {
	t.Helper()
	need.Program(t, "etcd")
	c, err := etcdcluster.Start(t.Context(), members, flags...)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// leaderOf returns the leader: the only gate that knows a job. The other gates respond with the leader's address. On a
// busy machine, a gate may not respond in time, or a failover may happen meanwhile; leaderOf then asks all gates again.
func leaderOf(t *testing.T, gates []string, job string) string {
	t.Helper()
	var leaders, answers []string
	for begun := time.Now(); time.Since(begun) < testTimeout; {
		leaders, answers = nil, nil
		others := 0
		for _, gate := range gates {
			code, _, problems := windtunnel(t, "status", job, "--gate", gate)
			answers = append(answers, problems)
			if code == 0 {
				leaders = append(leaders, gate)
			} else if strings.Contains(problems, "leads: give --gate the addresses of all gates") {
				others++
			}
		}
		if len(leaders) == 1 && others == len(gates)-1 {
			return leaders[0]
		}
	}
	require.Fail(t, "not exactly one gate leads", "%q: %q", leaders, answers)
	return ""
}

func TestFlagsOfSeveralGatesAreChecked(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, want string }{
		{"gate --ledger etcd://x", `"x" must be HOST:PORT`},
		{"gate --ledger /tmp/x", "must be etcd://HOST:PORT,HOST:PORT/PREFIX"},
		{"gate --ledger etcd://127.0.0.1:1 --data x", "--data is for one gate, and --ledger for several"},
		{"gate --lease 1ms", "lease is 1ms, must be 1s to 1m0s"},
		{"status j --gate 127.0.0.1:1,127.0.0.1:1", "--gate has 127.0.0.1:1 twice"},
		{"status j --gate 127.0.0.1:1,", `--gate is "", must be HOST:PORT`},
	} {
		code, _, problems := windtunnel(t, strings.Fields(c.args)...)
		require.Equal(t, exitcode.Usage, code, c.args)
		require.Contains(t, problems, c.want)
	}
}
