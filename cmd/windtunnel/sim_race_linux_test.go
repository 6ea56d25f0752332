package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

// The mutant omits a lock, which causes a data race that only sim --race finds.
func TestSimFindsAndReplaysADroppedLock(t *testing.T) {
	need.Full(t)
	text, err := os.ReadFile("../../testdata/mutants/race-queue-closed-without-the-lock.txtar")
	require.NoError(t, err)
	mutant, err := mutate.Parse(text)
	require.NoError(t, err)
	overlay, err := mutant.Apply("../..", t.TempDir())
	require.NoError(t, err)
	expect := func(code int, want string, args ...string) {
		c := command(t, args...)
		c.Dir = "." // run in this repository, whose source the overlay changes
		c.Env = append(c.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+overlay)
		printed, _ := c.CombinedOutput()
		require.Contains(t, string(printed), want)
		require.Equal(t, code, c.ProcessState.ExitCode(), "%s", printed)
	}
	out := t.TempDir()
	search := []string{"sim", mutant.Scenario, "--seed=1", "--seeds=3", "--shrink=0", "--out", out}
	expect(exitcode.Usage, "exclude each other", append(search, "--race", "--cover")...)
	expect(exitcode.Failed, "data race at core/client/subscription.go", append(search, "--race")...)
	expect(exitcode.OK, "search with --race", search...)
	files, err := filepath.Glob(filepath.Join(out, mutant.Scenario+"-*.json"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	expect(exitcode.Failed, "identical", "replay", files[0])
}
