//go:build unix

package main

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/results"
)

var wholeMatrix = flag.Bool("matrix", false, "play every failure of every process, not only the quick ones")

// The pauses of a process, measured in requests that the others send meanwhile, 50 to 100 a second: after the short
// one the others continue with it, after the long one they have given it up (see silences).
const (
	shortPause = 60
	longPause  = 300
	forGood    = 0
)

// failure is an event that hits one process during a job, and what a user of the command must see afterwards.
type failure struct {
	name   string
	quick  bool // go test plays it without a flag, too
	happen func(m *matrix)
	state  string // of the job in results.json
	codes  []int
}

// matrix is the run of one failure.
type matrix struct {
	*fleet
	job *process // the client
}

func failures() []failure {
	kill := func(node string) func(m *matrix) { return func(m *matrix) { m.kill(node) } }
	pause := func(node string, requests uint64) func(m *matrix) {
		return func(m *matrix) { m.pause(m.nodes[node], requests) }
	}
	stop := func(node string) func(m *matrix) {
		return func(m *matrix) { require.NoError(m.t, m.nodes[node].Process.Signal(syscall.SIGTERM)) }
	}
	again := func(end func(m *matrix), node string) func(m *matrix) {
		return func(m *matrix) {
			end(m)
			m.restart(node)
		}
	}
	const worker, manager = "dc-a-w1", "dc-a"
	whole, lacks := []int{exitcode.Held}, []int{exitcode.Incomplete}
	return []failure{
		{"worker killed", false, kill(worker), "COMPLETED", lacks},
		{"worker killed, restarted", false, again(kill(worker), worker), "COMPLETED", lacks},
		{"worker paused for a second", false, pause(worker, shortPause), "COMPLETED", whole},
		{"worker paused for long", false, pause(worker, longPause), "COMPLETED", lacks},
		{"worker paused for good", false, pause(worker, forGood), "COMPLETED", lacks},
		// On a busy machine another worker, or the new process, starts too late for some of the requests.
		{"worker terminated", false, stop(worker), "COMPLETED", []int{exitcode.Held, exitcode.Incomplete}},
		{"worker terminated, restarted", false, again(stop(worker), worker), "COMPLETED",
			[]int{exitcode.Held, exitcode.Incomplete}},
		{"manager killed", false, kill(manager), "PARTIAL", lacks},
		{"manager killed, restarted", false, again(kill(manager), manager), "COMPLETED", whole},
		{"manager paused for a second", false, pause(manager, shortPause), "COMPLETED", whole},
		{"manager paused for long", false, pause(manager, longPause), "COMPLETED",
			[]int{exitcode.Held, exitcode.Incomplete}},
		{"manager paused for good", false, pause(manager, forGood), "PARTIAL", lacks},
		{"manager terminated", false, stop(manager), "PARTIAL", lacks},
		{"manager terminated, restarted", false, again(stop(manager), manager), "COMPLETED", whole},
		{"gate killed", false, kill("gate"), "RUNNING", lacks},
		{"gate killed, restarted", true, again(kill("gate"), "gate"), "RUNNING", lacks},
		{"gate paused for a second", false, pause("gate", shortPause), "COMPLETED", whole},
		{"gate paused for long", false, pause("gate", longPause), "COMPLETED", whole},
		{"gate paused for good", false, pause("gate", forGood), "RUNNING", lacks},
		{"gate terminated, the job has time to end", false, stop("gate"), "COMPLETED", whole},
		{"client paused for long", false, func(m *matrix) { m.pause(m.job, longPause) }, "COMPLETED", whole},
		{"client terminated", false, func(m *matrix) { _ = m.job.Process.Signal(syscall.SIGTERM) }, "CANCELLED",
			[]int{exitcode.Cancelled}},
	}
}

const matrixJob = `
name: matrix
target: %s
datacenters: [dc-a, dc-b]
deadline: 1m
result_wait: 8s
thresholds: {send_lag_p99: 1m, not_started: 100%%, unwindowed: 100%%}
workflows:
  - {name: steady, rate: 100/s, duration: 10s, cores: 2, http: {url: /, timeout: 20s}}
`

// Whatever happens to one process, the client ends by itself, its exit code shows whether the result is complete,
// the target received what the result reports, and every remaining process can be stopped.
func TestEveryFailureEndsAsTheTableSays(t *testing.T) {
	t.Parallel()
	for _, f := range failures() {
		if !f.quick && !*wholeMatrix {
			continue
		}
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			hasty := "dc-a"
			if slices.Equal(f.codes, []int{exitcode.Held}) { // nobody may be given up
				hasty = ""
			}
			m := &matrix{fleet: startFleet(t, nil, hasty)}
			m.job = m.run("run", m.jobFile(matrixJob), "--gate", m.nodes["gate"].address, "--out", "results.json")
			m.target.more(t, 200, m.job)
			m.job.showsProgress() // the client may be far behind on a busy machine
			f.happen(m)
			code := m.job.end()
			require.Contains(t, f.codes, code, m.job.output)
			r := m.job.resultsOf(t)
			require.Equal(t, f.state, r.State, m.job.output)
			m.stopAll()
			m.accountedFor(r)
		})
	}
}

// pause stops a process until the target has received the given number of further requests, or permanently.
func (m *matrix) pause(p *process, requests uint64) {
	require.NoError(m.t, p.Process.Signal(syscall.SIGSTOP))
	if requests != forGood {
		m.target.more(m.t, requests, m.job)
		require.NoError(m.t, p.Process.Signal(syscall.SIGCONT))
	}
}

// stopAll requests all remaining processes to stop, and checks that they do.
func (m *matrix) stopAll() {
	for _, p := range m.nodes {
		_ = p.Process.Signal(syscall.SIGCONT)
		_ = p.Process.Signal(syscall.SIGTERM)
	}
	for name, p := range m.nodes {
		<-p.ended
		status, ok := p.ProcessState.Sys().(syscall.WaitStatus)
		killed := ok && status.Signaled() && time.Since(p.started) >= bound
		require.False(m.t, killed, "%s did not stop: %s", name, p.output)
	}
}

// accountedFor checks that the target received what a result counts, within the bound that the result states.
func (m *matrix) accountedFor(r *results.Document) {
	var missing struct {
		Reconciliation []struct{ Missing uint64 }
	}
	data, err := os.ReadFile(filepath.Join(m.job.Dir, "results.json"))
	require.NoError(m.t, err)
	require.NoError(m.t, json.Unmarshal(data, &missing))
	last := len(r.Reconciliation) - 1
	sum, received := r.Reconciliation[last], m.target.total()
	maxSent := r.Requests + sum.UnknownAtMost + sum.RefusedSent + missing.Reconciliation[last].Missing
	require.GreaterOrEqual(m.t, received, r.Requests-r.Unknown, "%+v", sum)
	require.LessOrEqual(m.t, received, maxSent, "%+v", sum)
}
