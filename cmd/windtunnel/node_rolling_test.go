//go:build unix

package main

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
)

const rollingJob = `
name: rolling
target: %s
datacenters: [dc-a, dc-b]
workflows:
  - {name: steady, rate: 100/s, duration: 20m, cores: 2, http: {url: /, timeout: 50s}}
`

func TestARollingRestartLosesNothing(t *testing.T) {
	t.Parallel()
	restartsAll(t, nil)
}

// restartsAll replaces every node under load, and checks that each request counts once. Within a datacenter it replaces
// one node after the other. Nodes of other versions, given by command, are replaced by nodes of this one: that is an
// upgrade.
func restartsAll(t *testing.T, programs map[string]string) {
	f := startFleet(t, programs, "", "--data", t.TempDir())
	job := f.run("run", f.jobFile(rollingJob), "--gate", f.nodes["gate"].address, "--out", "results.json")
	f.target.more(t, 100, job)
	f.programs = nil
	stop := func(names ...string) { // at the same time
		for _, name := range names {
			require.NoError(t, f.nodes[name].Process.Signal(syscall.SIGTERM))
		}
		for _, name := range names {
			old := f.nodes[name]
			require.Zero(t, old.end(), "%s: %s", name, old.output)
		}
	}
	for _, names := range [][]string{{"gate"}, {"dc-a", "dc-b"}} {
		stop(names...)
		for _, name := range names {
			f.restart(name)
		}
		f.target.more(t, 100, job)
	}
	for _, worker := range []string{"w1", "w2"} {
		for _, dc := range []string{"dc-a", "dc-b"} {
			f.startWorker(dc, dc+"-new-"+worker) // takes over what the old one hands over
		}
		stop("dc-a-"+worker, "dc-b-"+worker)
		f.target.more(t, 100, job)
	}
	require.Equal(t, exitcode.Cancelled, job.interrupt(), job.output)
	r := job.resultsOf(t)
	require.Equal(t, "CANCELLED", r.State, job.output)
	require.Zero(t, r.Unknown, job.output)
	require.Equal(t, f.target.total(), r.Requests, "%s", job.output)
}
