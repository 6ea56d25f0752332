//go:build unix

package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/etcdcluster"
)

// startEtcd starts an etcd cluster, which ends with the test. Without etcd the test is left out.
func startEtcd(t *testing.T, members int, flags ...string) *etcdcluster.Cluster {
	t.Helper()
	c, err := etcdcluster.Start(t.Context(), members, flags...)
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("there is no etcd in PATH: install etcd-server to test several gates")
	}
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// The gate that leads is killed while a job runs: another one takes over, and every request counts once.
func TestAnotherGateContinuesTheJobsOfAKilledOne(t *testing.T) {
	t.Parallel()
	ledger := "etcd://" + startEtcd(t, 1).Endpoints()[0] + "/test"
	gates, addresses := map[string]*node{}, []string{}
	for i := range 3 {
		gate := start(t, "gate", "--name", fmt.Sprintf("gate-%d", i), "--listen", "127.0.0.1:0", "--ledger", ledger,
			"--lease", "5s")
		gates[gate.address] = gate
		addresses = append(addresses, gate.address)
	}
	at := strings.Join(addresses, ",")
	manager := start(t, "manager", "--datacenter", "dc-a", "--listen", "127.0.0.1:0", "--gate", at)
	start(t, "worker", "--name", "w", "--manager", manager.address, "--cores", "3")
	report := filepath.Join(t.TempDir(), "report.json")
	target := start(t, "target", "--listen", "127.0.0.1:0", "--report", report)
	// What was measured while no gate led is older than the lease, and must still count in its window.
	text := strings.NewReplacer(", dc-b", "", "maximum_age: 2s", "maximum_age: 1m").Replace(steady(10))
	job := jobFile(t, text+"target: http://"+target.address+"\n")
	out := filepath.Join(t.TempDir(), "results.json")
	running := show(t, "run", job, "--gate", at, "--out", out)
	id := running.job()
	running.elapsed(1)
	leader := leaderOf(t, addresses, id)
	gates[leader].kill(t)
	code, output := running.end()
	require.Equal(t, exitcode.Held, code, output)
	r := readResults(t, out)
	require.Equal(t, "COMPLETED", r.State)
	require.Empty(t, r.Lost)
	require.Zero(t, target.stop())
	require.Equal(t, r.Requests, received(t, report).Received, "each request was sent once, and counted once")
}

// leaderOf returns the only gate that knows a job. The others name it. On a busy machine, one may not answer in time,
// or another one may take over meanwhile: then it queries all again.
func leaderOf(t *testing.T, gates []string, job string) string {
	t.Helper()
	var leaders, answers []string
	for begun := time.Now(); time.Since(begun) < bound; {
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
