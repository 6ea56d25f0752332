//go:build unix

package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
)

// A datacenter has two managers. The one that leads is killed in the middle of a job, and started again; then the other
// one is shut down in the middle of a second job.
func TestAnotherManagerLeadsWhenOneIsKilledOrShutDown(t *testing.T) {
	t.Parallel()
	p := boot(t, 0)
	manage := func(name, listen string) *node {
		return start(t, "manager", "--datacenter", "dc-a", "--name", name, "--listen", listen, "--gate", p.gate.address,
			"--heartbeat", "250ms", "--stop-within", "4s")
	}
	first := manage("m1", "127.0.0.1:0")
	second := manage("m2", "127.0.0.1:0")
	for _, name := range []string{"w1", "w2"} {
		start(t, "worker", "--name", name, "--manager", first.address+","+second.address, "--stop-within", "4s")
	}
	job := jobFile(t, `
name: steady
datacenters: [dc-a]
thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%}
workflows:
  - {name: steady, rate: 20/s, duration: 5s, cores: 2, http: {url: "http://`+p.target.address+`/", timeout: 50s}}
`)
	run := func(during func()) {
		out := filepath.Join(t.TempDir(), "results.json")
		running := show(t, "run", job, "--gate", p.gate.address, "--out", out)
		running.elapsed(1)
		during()
		code, output := running.end()
		require.Equal(t, exitcode.Held, code, output)
		r := readResults(t, out)
		require.Equal(t, "COMPLETED", r.State)
		require.EqualValues(t, 100, r.Requests)
		require.Empty(t, r.Lost, "the workers ran on")
	}
	run(func() { first.kill(t) })
	manage("m1", first.address)
	run(func() { require.Zero(t, second.stop()) })
	require.Zero(t, p.target.stop())
	require.EqualValues(t, 200, received(t, p.report).Received, "each request was sent once, and counted once")
}
