//go:build unix

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// endlessJob is shortJob with a duration longer than any test waits.
func endlessJob(t *testing.T) string {
	t.Helper()
	return jobFile(t, strings.Replace(shortJob, "duration: 2s", "duration: 10m", 1))
}

// However a run is ended from outside, its job is cancelled and the measurements are written.
func TestARunThatIsEndedWritesItsResult(t *testing.T) {
	t.Parallel()
	// Under nohup this process ignores SIGHUP, and its children would inherit that. If this process catches the signal
	// instead, the signal has its default effect in the children.
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGHUP)
	t.Cleanup(func() { signal.Stop(caught) }) // after the parallel subtests
	for name, end := range map[string]func(s *runningCommand) error{
		"timeout(1) signals twice": func(s *runningCommand) error {
			if err := s.Process.Signal(syscall.SIGTERM); err != nil {
				return err
			}
			return s.Process.Signal(syscall.SIGTERM)
		},
		"its terminal is closed":    func(s *runningCommand) error { return s.Process.Signal(syscall.SIGHUP) },
		"its output pipe is closed": func(s *runningCommand) error { return s.stdout.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out := filepath.Join(t.TempDir(), "results.json")
			run := startCommand(t, "run", endlessJob(t), "--out", out)
			run.awaitElapsed(0) // load is running
			require.NoError(t, end(run))
			_ = run.Wait()
			require.Equal(t, exitcode.Cancelled, run.ProcessState.ExitCode(), &run.problems)
			r := readResults(t, out)
			require.Equal(t, "CANCELLED", r.State)
			require.Positive(t, r.Requests)
		})
	}
}

// Standard input may never be closed, so reading a job from it may block forever.
func TestARunThatReadsItsJobCanBeEnded(t *testing.T) {
	t.Parallel()
	run := command(t, "run", "-")
	job, err := run.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, run.Start())
	_, err = io.WriteString(job, strings.Repeat("#", 1<<20)) // more than a pipe holds, so the command has begun to read
	require.NoError(t, err)
	require.NoError(t, run.Process.Signal(syscall.SIGTERM))
	_ = run.Wait()
	require.Equal(t, exitcode.Cancelled, run.ProcessState.ExitCode())
}

// A killed `windtunnel run` cannot stop the process of its built-in target, but the target detects the end of the run.
func TestAKilledRunLeavesNoTargetBehind(t *testing.T) {
	need.Long(t)
	t.Parallel()
	report := filepath.Join(t.TempDir(), "target.json")
	run := startCommand(t, "run", endlessJob(t), "--report", report)
	run.awaitElapsed(0)
	require.NoError(t, run.Process.Kill())
	_ = run.Wait() // Wait returns when the run's stderr closes, which the target holds open until it ends
	require.True(t, readTargetReport(t, report).Complete, "the target ended by itself")
}

func TestOutputsAreCheckedBeforeAnyLoadIsSent(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	job := jobFile(t, shortJob)
	one := filepath.Join(folder, "one.json")
	for name, c := range map[string]struct {
		args []string
		says string
	}{
		"no folder":      {[]string{"--out", filepath.Join(folder, "no", "r.json")}, "no such file or directory"},
		"a folder":       {[]string{"--report", folder}, "is a folder"},
		"one file twice": {[]string{"--out", one, "--report", one}, "both name"},
		"the job file":   {[]string{"--out", job}, "would overwrite"},
		"both to stdout": {[]string{"--out", "-", "--report", "-"}, "both name"},
	} {
		code, out, problems := windtunnel(t, append([]string{"run", job}, c.args...)...)
		require.Equal(t, exitcode.Usage, code, name)
		require.Contains(t, problems, c.says, name)
		require.Empty(t, out, "%s: something was started", name)
	}
}

func TestAResultThatCannotBeWrittenChangesTheExitCode(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "results")
	require.NoError(t, os.Mkdir(folder, 0o700))
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		_ = os.Remove(folder) // the run has checked its outputs, and waits for this response
	}))
	defer target.Close()
	job := strings.NewReplacer("builtin", target.URL, "duration: 2s", "duration: 100ms").Replace(shortJob)
	code, said, problems := windtunnel(t, "run", jobFile(t, job), "--out", filepath.Join(folder, "results.json"))
	require.Equal(t, exitcode.NotWritten, code, said+problems)
	require.Contains(t, problems, "--out")
}

func TestAResultOnStandardOutputIsNotMixedWithMessages(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for _, flag := range []string{"--out", "--report"} {
		code, out, problems := windtunnel(t, "run", jobFile(t, shortJob), flag, "-")
		require.Zero(t, code, problems)
		require.True(t, strings.HasPrefix(out, "{") && strings.HasSuffix(out, "}\n"), out)
		require.Contains(t, problems, "COMPLETED")
	}
}
