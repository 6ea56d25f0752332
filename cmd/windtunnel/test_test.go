package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The test searches an ordinary module with a cache that loads a value twice if two goroutines ask for it at the same
// time.
func TestARaceInAnOrdinaryTestIsFoundReplayedAndConfirmed(t *testing.T) {
	need.Compiler(t)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/gotest")))
	t.Chdir(module)

	code, out := testCommandLine(t, "test", "./...", "--seed", "1", "--seeds", "200", "--for", "2m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "3 of 3 tests repeat exactly")
	require.Contains(t, out, "searched 3 of 3 tests; 0 under-explored")
	runs, err := strconv.Atoi(regexp.MustCompile(`\n(\d+) runs of 3 tests`).FindStringSubmatch(out)[1])
	require.NoError(t, err)
	require.LessOrEqual(t, runs, 2*200+30, "one test has a single schedule")
	require.Contains(t, out, "counter.TestLeavesAGoroutine.func1 at cache_test.go:33, by TestLeavesAGoroutine\n")
	require.Contains(t, out, "--- FAIL: example.com/counter.TestLoadsOnce: wrong result, in ")
	require.Contains(t, out, "loaded 2 times, want 1")
	require.Regexp(t, `\n  TestLoadsOnce.func2\S* +(after|before) cache(_test)?\.go:\d+ `, out)
	require.Regexp(t, `plain go test, with .*ms at cache(_test)?\.go:\d+.* runs fail in the same way`, out)
	require.NotContains(t, out, "FAIL: example.com/counter.TestSlowLoad")

	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Regexp(t, "replay: windtunnel test --replay "+regexp.QuoteMeta(files[0]), out)
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "loaded 2 times, want 1")

	code, out = testCommandLine(t, "replay", files[0], "--break", "Lock at cache.go")
	require.Equal(t, exitcode.OK, code, out)
	require.Regexp(t, `\nTestLoadsOnce.func2: sync\.\(\*Mutex\)\.Lock at cache\.go:\d+, at step \d+\n`, out)
	code, out = testCommandLine(t, "replay", files[0], "--explain")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "the run passes without this choice: ")

	out, seen := replayInDebugger(t, files[0])
	require.Regexp(t, `\nto stop where it is delayed: break cache\.go:\d+, then continue\n`, out)
	require.Contains(t, seen, "loaded 2 times, want 1")

	code, out = testCommandLine(t, "test", "-run", "TestLoadsOnce", "--seeds", "1")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "--- FAIL: example.com/counter.TestLoadsOnce: wrong result, in the replay of its file")
}

// replayInDebugger replays a failure with a fake debugger, which only runs the test. It returns the output of the
// command (out) and the output of the test (seen).
func replayInDebugger(t *testing.T, file string) (out, seen string) {
	t.Helper()
	folder := t.TempDir()
	t.Setenv("PATH", folder+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("SEEN", filepath.Join(folder, "seen"))
	debugger := "#!/bin/sh\n" + `test "$1 $3 $4" = "exec --headless --" || exit
binary=$2
shift 4
exec "$binary" "$@" >"$SEEN"` + "\n"
	require.NoError(t, os.WriteFile(filepath.Join(folder, "dlv"), []byte(debugger), 0o700))
	code, out := testCommandLine(t, "test", "--replay", file, "--debug", "--", "--headless")
	require.Equal(t, exitcode.Failed, code, out)
	text, err := os.ReadFile(filepath.Join(folder, "seen"))
	require.NoError(t, err)
	return out, string(text)
}

// testCommandLine is like runCommandLine, but adds -v to windtunnel test, so that the output has every detail of the
// search.
func testCommandLine(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	if args[0] == "test" {
		args = slices.Concat([]string{"test", "-v"}, args[1:])
	}
	return runCommandLine(t, args...)
}

// runCommandLine runs a command line and returns its exit code and output.
func runCommandLine(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	var b bytes.Buffer
	c := &console.Console{
		Ctx: t.Context(), StopNow: t.Context(), Interrupt: func() {}, Out: &b, Err: io.Discard, Data: &b,
	}
	code = execute(c, args)
	return code, b.String()
}

// A CI system shows the report files rather than the output, so the reports must say that nothing was searched.
func TestReportsAreWrittenAlsoIfNothingCanBeSearched(t *testing.T) {
	t.Chdir(t.TempDir()) // without a module
	code, out := testCommandLine(t, "test", "--junit", "report.xml", "--summary", "report.md")
	require.Equal(t, exitcode.NotStarted, code, out)
	for _, name := range []string{"report.xml", "report.md"} {
		report, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Contains(t, string(report), "he search is incomplete")
	}
}
