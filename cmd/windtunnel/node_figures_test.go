//go:build unix

package main

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// figureRounds is how often each figure is measured. These tests log timings for the documentation.
const figureRounds = 3

// watchAfterKill is how long a client is watched after a node is killed: longer than any failover takes.
const watchAfterKill = 45 * time.Second

// TestFiguresOfTakeovers measures how long a client sees no new requests when the leading gate, the leading manager or
// the only worker of a job is killed. All timeouts have their defaults.
func TestFiguresOfTakeovers(t *testing.T) {
	need.Full(t)
	need.RealTime(t)
	for _, role := range []string{"gate", "manager", "worker"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			var took []time.Duration
			for range figureRounds {
				took = append(took, takeover(t, role).Round(100*time.Millisecond))
			}
			slices.Sort(took)
			t.Logf("death of a %s: median %v of %v", role, took[len(took)/2], took)
		})
	}
}

const takeoverJob = `
name: takeover
target: %s
datacenters: [dc-a]
workflows:
  - {name: steady, rate: 50/s, duration: 5m, http: {url: /, timeout: 5s}}
`

// takeover starts a cluster with a job, kills the active node of a role, and returns how long the failover has taken.
func takeover(t *testing.T, role string) time.Duration {
	ledger := "etcd://" + strings.Join(startEtcd(t, 3).Endpoints(), ",") + "/figures"
	nodes, gates, managers := map[string]*node{}, []string{}, []string{}
	for _, name := range []string{"gate-1", "gate-2", "gate-3"} {
		nodes[name] = start(t, "gate", "--name", name, "--listen", "127.0.0.1:0", "--ledger", ledger)
		gates = append(gates, nodes[name].address)
	}
	at := strings.Join(gates, ",")
	for _, name := range []string{"manager-1", "manager-2"} { // the first one leads
		nodes[name] = start(t, "manager", "--name", name, "--datacenter", "dc-a", "--listen", "127.0.0.1:0",
			"--gate", at)
		managers = append(managers, nodes[name].address)
	}
	work := func(name string) {
		nodes[name] = start(t, "worker", "--name", name, "--cores", "1", "--manager", strings.Join(managers, ","))
	}
	work("worker-1")
	target := newCountingTarget(t)
	submitted := startCommand(t, "run", jobFile(t, strings.ReplaceAll(takeoverJob, "%s", target.URL)),
		"--gate", at, "--detach")
	job := submitted.job()
	submitted.end()
	target.awaitRequests(t, 100)
	work("worker-2") // has a free core
	victim := nodes[role+"-1"]
	if role == "gate" {
		leader := leaderOf(t, gates, job)
		for _, n := range nodes {
			if n.address == leader {
				victim = n
			}
		}
	}
	return maxStandstill(t, at, job, func() { victim.kill(t) })
}

// maxStandstill kills a node, and finds the longest interval in which the pushes to a client show no new requests. It
// returns the time from the kill to the end of that interval.
func maxStandstill(t *testing.T, gates, job string, kill func()) time.Duration {
	silent := slog.New(slog.NewTextHandler(io.Discard, nil))
	follower, stop, err := (&remote.Process{}).StartClient(core.Address(gates), silent, 0)
	require.NoError(t, err)
	defer stop()
	var mu sync.Mutex
	var seen uint64
	var last, end time.Time
	var longest time.Duration
	_, err = follower.Attach(job, 0).Subscribe("figures", client.Callbacks{Status: func(s protocol.JobStatus) {
		mu.Lock()
		defer mu.Unlock()
		now := time.Now()
		if sent := s.Totals.Sent(); sent > seen {
			if pause := now.Sub(last); !last.IsZero() && pause > longest {
				longest, end = pause, now
			}
			seen, last = sent, now
		}
	}})
	require.NoError(t, err)
	time.Sleep(3 * time.Second)
	mu.Lock()
	longest = 0
	mu.Unlock()
	killed := time.Now()
	kill()
	time.Sleep(watchAfterKill)
	mu.Lock()
	defer mu.Unlock()
	require.Greater(t, end, killed)
	return end.Sub(killed)
}

const costJob = `
name: cost
target: %s
datacenters: [dc-a]
workflows:
  - {name: steady, rate: 1000/s, duration: 10s, cores: 2, http: {url: /, timeout: 5s}}
`

// TestFiguresOfTheLedgersCost compares the CPU time of the same job with and without a ledger.
func TestFiguresOfTheLedgersCost(t *testing.T) {
	need.Full(t)
	need.RealTime(t)
	etcd := "etcd://" + strings.Join(startEtcd(t, 3).Endpoints(), ",") + "/figures"
	places := []struct {
		name string
		args []string
	}{
		{"without a ledger", nil},
		{"in a file", []string{"--data", t.TempDir()}},
		{"in etcd", []string{"--ledger", etcd}},
	}
	gates, others := make([][]time.Duration, len(places)), make([][]time.Duration, len(places))
	for range figureRounds {
		for i, place := range places {
			gate, other := processorTimes(t, place.args)
			gates[i], others[i] = append(gates[i], gate), append(others[i], other)
		}
	}
	for i, place := range places {
		slices.Sort(gates[i])
		slices.Sort(others[i])
		t.Logf("%s: gate %v, manager, worker and client %v", place.name, gates[i][len(gates[i])/2],
			others[i][len(others[i])/2])
	}
}

// processorTimes runs a job, and returns the CPU time of its gate and of the other processes. place has the gate's
// flags that say where its ledger is.
func processorTimes(t *testing.T, place []string) (gate, others time.Duration) {
	f := &fleet{t: t, target: newCountingTarget(t), nodes: map[string]*process{}}
	f.start("gate", append([]string{"gate", "--listen", "127.0.0.1:0"}, place...)...)
	f.start("dc-a", "manager", "--datacenter", "dc-a", "--listen", "127.0.0.1:0", "--gate", f.nodes["gate"].address)
	f.start("worker", "worker", "--name", "w", "--cores", "2", "--manager", f.nodes["dc-a"].address)
	job := jobFile(t, fmt.Sprintf(costJob, f.target.URL))
	run := f.run("run", job, "--gate", f.nodes["gate"].address, "--out", "results.json")
	run.awaitExit()
	require.Equal(t, "COMPLETED", run.resultsOf(t).State, run.output)
	others = run.ProcessState.UserTime() + run.ProcessState.SystemTime()
	for _, name := range []string{"worker", "dc-a", "gate"} {
		p := f.nodes[name]
		require.NoError(t, p.Process.Signal(syscall.SIGTERM))
		p.awaitExit()
		took := p.ProcessState.UserTime() + p.ProcessState.SystemTime()
		if name == "gate" {
			gate = took
		} else {
			others += took
		}
	}
	return gate, others
}
