//go:build unix

package main

import (
	"io"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// After the first rate has held, the load generator stands still for half of the time. A generator that is left to
// reach its real limit takes the CPU time of the target, so that either may fail first.
func TestTheLoadGeneratorIsNamedAsTheLimit(t *testing.T) {
	need.Full(t)
	need.RealTime(t)
	target := start(t, "target", "--listen", "127.0.0.1:0")
	out := filepath.Join(t.TempDir(), "results.json")
	run := start(t, "run", "http://"+target.address+"/", "--out", out, "--rate", "100/s", "--find-rate", "p99 < 200ms")
	run.awaitMatch(t, `(✓) +100/s`)
	go func() {
		signals, ticks := []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT}, time.Tick(500*time.Millisecond)
		for i := 0; run.Process.Signal(signals[i%2]) == nil; i++ {
			<-ticks
		}
	}()
	said, err := io.ReadAll(run.lines)
	require.NoError(t, err)
	t.Logf("%s", said)
	_ = run.Wait()
	require.Equal(t, exitcode.Unreliable, run.ProcessState.ExitCode())
	found := readResults(t, out).HighestRate
	require.Equal(t, results.LimitGenerator, found.Limit)
	require.Nil(t, found.High) // no rate has failed the criteria, so the result has no upper end
	require.Contains(t, string(said), "100/s holds, and perhaps more: the load generator is the limit")
}
