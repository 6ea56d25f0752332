package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// fullDisk is an output without space.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space left") }

// resultWith writes a result with an exit code, and returns its path.
func resultWith(t *testing.T, name string, code int) string {
	run, err := results.Read(filepath.Join("..", "..", "testdata", "released", "afa659d", "results.json"))
	require.NoError(t, err)
	run.ExitCode, run.Rate = code, 10
	text, err := results.Encode(run)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, text, 0o600))
	return path
}

func TestACrossedLimitTakesPrecedenceOverAWriteError(t *testing.T) {
	file := resultWith(t, "passed.json", exitcode.OK)
	for limit, want := range map[string]int{"rate > -1%": exitcode.Failed, "max > 1%": exitcode.NotWritten} {
		var problems bytes.Buffer
		c := &console.Console{
			Ctx: t.Context(), StopNow: t.Context(), Out: &bytes.Buffer{}, Err: &problems, Data: fullDisk{},
		}
		require.Equal(t, want, execute(c, []string{"compare", file, file, "--markdown", "-", "--fail-if", limit}))
		require.Contains(t, problems.String(), "no space left")
	}
}

// A run without a verdict must not let a comparison pass.
func TestARunWithoutAVerdictIsNamedFirst(t *testing.T) {
	good, slow := resultWith(t, "good.json", exitcode.OK), resultWith(t, "slow.json", exitcode.Unreliable)
	for _, c := range []struct {
		args []string
		want int
	}{
		{[]string{good, good, "--fail-if", "max > 1%"}, exitcode.OK},
		{[]string{good, slow}, exitcode.OK},
		{[]string{good, slow, "--fail-if", "max > 1%"}, exitcode.Unreliable},
		{[]string{slow, good, "--fail-if", "max > -1%"}, exitcode.Unreliable},
	} {
		var said, problems bytes.Buffer
		console := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &said, Err: &problems, Data: &said}
		require.Equal(t, c.want, execute(console, append([]string{"compare"}, c.args...)), problems.String())
		if strings.Contains(strings.Join(c.args, " "), slow) {
			require.True(t, strings.HasPrefix(said.String(), slow+": the run has no verdict"), said.String())
		}
	}
}
