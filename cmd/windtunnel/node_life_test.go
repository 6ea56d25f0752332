//go:build unix

package main

import (
	"fmt"
	"regexp"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

var jobID = regexp.MustCompile(`(?m)^(?:job )?(j[0-9a-z]+)(?: |$)`)

const endlessLoad = `name: steady
target: %s
datacenters: [dc-a]
workflows: [{name: steady, rate: 100/s, duration: 20m, cores: 2, http: {url: /, timeout: 50s}}]
`

// Package internal/dev/e2e/deployed tests the failures of nodes in simulation. This test confirms its results with real
// processes: under load, a gate with a ledger and a manager are killed, and a worker is paused and replaced. Each
// request must be counted exactly once.
func TestRealProcessesAreReplacedUnderLoad(t *testing.T) {
	need.Long(t)
	t.Parallel()
	f := &fleet{t: t, target: newCountingTarget(t), nodes: map[string]*process{}}
	f.start("gate", "gate", "--listen", "127.0.0.1:0", "--data", t.TempDir())
	f.startManager("dc-a", "127.0.0.1:0")
	f.startWorker("dc-a", "w1")
	f.startWorker("dc-a", "w2")
	file := jobFile(t, fmt.Sprintf(endlessLoad, f.target.URL))
	job := f.run("run", file, "--gate", f.nodes["gate"].address, "--out", "results.json")
	job.awaitProgress()
	for _, name := range []string{"gate", "dc-a"} {
		f.kill(name)
		f.restart(name)
		f.target.awaitRequests(t, 100, job) // waits for 100 more requests
	}
	f.startWorker("dc-a", "w3") // takes over the load of w1
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT, syscall.SIGTERM} {
		require.NoError(t, f.nodes["w1"].Process.Signal(signal))
		f.target.awaitRequests(t, 25, job)
	}
	require.Zero(t, f.nodes["w1"].awaitExit(), f.nodes["w1"].output)
	f.target.awaitRequests(t, 100, job)
	require.Equal(t, exitcode.Cancelled, job.interrupt(), job.output)
	r := job.resultsOf(t)
	require.Equal(t, "CANCELLED", r.State, job.output)
	require.Zero(t, r.Unknown, job.output)
	require.Equal(t, f.target.total(), r.Requests, "%s", job.output)
}
