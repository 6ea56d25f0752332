package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// runInit runs init, and returns what it has printed.
func runInit(t *testing.T, code int, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &out, Err: &out, Data: &out}
	require.Equal(t, code, execute(c, append([]string{"init"}, args...)), out.String())
	return out.String()
}

// A curl command that is copied from a browser can follow init unquoted. It has flags that init does not know, and
// contains quotes, so that putting it in quotes would not work.
func TestInitAcceptsAnUnquotedCurlCommand(t *testing.T) {
	file := filepath.Join(t.TempDir(), "job.yaml")
	runInit(t, exitcode.OK, file, "curl", "http://127.0.0.1/a", "-H", "X-A: it's", "--compressed", "-k")
	job, err := jobfile.Read(file)
	require.NoError(t, err)
	require.Equal(t, "http://127.0.0.1/a", job.Spec.Workflows[0].Target.URL)
	require.Equal(t, "it's", job.Spec.Workflows[0].Target.Headers[0].Value)
	require.Contains(t, runInit(t, exitcode.Usage, file, "curl", "http://127.0.0.1/a"), "exists")
	require.Contains(t, runInit(t, exitcode.OK, "curl", "http://127.0.0.1/a"), "url: /a")
}

func TestInitWritesARowsFileBesideManyTargets(t *testing.T) {
	folder := t.TempDir()
	targets := filepath.Join(folder, "targets.txt")
	text := append(bytes.Repeat([]byte("GET http://127.0.0.1/a\n"), 99), "GET http://127.0.0.1/\n"...)
	require.NoError(t, os.WriteFile(targets, text, 0o600))
	file := filepath.Join(folder, "job.yaml")
	runInit(t, exitcode.OK, file, "--vegeta", targets)
	job, err := jobfile.Read(file)
	require.NoError(t, err)
	require.EqualValues(t, 100, job.Spec.Workflows[0].Target.Iteration.Rows.Count)
	require.NoError(t, os.Remove(file))
	require.Contains(t, runInit(t, exitcode.Usage, file, "--vegeta", targets), "job.csv exists")
	require.NoFileExists(t, file, "both files are written, or none")
	require.Contains(t, runInit(t, exitcode.Usage, "--vegeta", targets), "100 targets need a data file")
	require.Contains(t, runInit(t, exitcode.Usage, "--har", targets), "targets.txt: not a HAR file")
	require.Contains(t, runInit(t, exitcode.Usage, "--vegeta", targets, "--pauses"), "need a --har FILE")
}

func TestTargetFlagMayPrecedeACurlCommand(t *testing.T) {
	out := runInit(t, exitcode.OK, "-", "--target", "http://127.0.0.1:7000", "curl", "https://shop.example/a", "-k")
	require.Contains(t, out, "target: http://127.0.0.1:7000\n")
	require.Contains(t, out, "url: /a\n")
}

// The file is the read end of a pipe to which nothing is written.
func TestAnInterruptEndsInitWhileItReads(t *testing.T) {
	in, keepOpen, err := os.Pipe()
	require.NoError(t, err)
	defer in.Close()
	defer keepOpen.Close()
	source := fmt.Sprintf("/dev/fd/%d", in.Fd())
	if _, err := os.Stat(source); err != nil {
		t.Skip("this system has no /dev/fd")
	}
	interrupted, interrupt := context.WithCancel(t.Context())
	interrupt()
	var out bytes.Buffer
	c := &console.Console{Ctx: interrupted, StopNow: t.Context(), Out: &out, Err: &out, Data: &out}
	file := filepath.Join(t.TempDir(), "job.yaml")
	require.Equal(t, exitcode.Cancelled, execute(c, []string{"init", file, "--openapi", source}), out.String())
	require.NoFileExists(t, file)
}
