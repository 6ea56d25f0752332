package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestRacesForFilesAreFoundAndConfirmed(t *testing.T) {
	need.Nightly(t)
	search := searchIn(t, "testdata/sharing")
	search(exitcode.OK, "./files", "--run", "Fixed", "--seeds", "100")
	for test, want := range map[string]string{
		"TestHalfWritten":         `\(open \S+/001/settings.json(?s).*\(.*write \S+/001/settings.json; .*DELAYED`,
		"TestWritesDuringCleanup": `in the cleanup of t.TempDir; rmdir \$TMPDIR/\S+; DELAYED before it`,
	} {
		out := search(exitcode.Failed, "./files", "--run", test, "--seeds", "100", "--shrink", "10m", "-v")
		require.Regexp(t, want, out)
		require.Regexp(t, `plain go test, with .*\$GOROOT/src/os/.* fails? in the same way`, out)
	}
}

// The failure needs a delay at one of the folders that os.RemoveAll finds, so its trace depends on the order in which
// the file system lists them.
func TestAFailureWithDelayedFileOperationsReplaysOnEachFileSystem(t *testing.T) {
	search := searchIn(t, "testdata/sharing")
	for i, folder := range []string{os.TempDir(), "/dev/shm"} {
		if i > 0 && !canRunFrom(t, folder) {
			continue
		}
		t.Setenv("TMPDIR", folder)
		out := search(exitcode.Failed, "--replay", "file-points.json")
		require.Contains(t, out, "replayed: identical", folder)
	}
}

// canRunFrom reports whether a folder exists, and allows its programs to run.
func canRunFrom(t *testing.T, folder string) bool {
	t.Helper()
	script := filepath.Join(folder, fmt.Sprint("windtunnel-probe-", os.Getpid()))
	defer os.Remove(script)
	return os.WriteFile(script, []byte("#!/bin/sh\n"), 0o700) == nil &&
		exec.CommandContext(t.Context(), script).Run() == nil
}

func TestARaceInASharedTransportIsFound(t *testing.T) {
	need.Nightly(t)
	search := searchIn(t, "testdata/sharing")
	search(exitcode.OK, "./transport", "--run", "Fixed", "--seeds", "200")
	out := search(exitcode.Failed, "./transport", "--skip", "Fixed", "--seeds", "200")
	require.Contains(t, out, "CloseIdleConnections called")
}

// --flaky finds a failure that needs another test of the package to run in the same process.
func TestFlakyRunsATestTogetherWithOtherTestsOfItsPackage(t *testing.T) {
	search := searchIn(t, "testdata/sharing")
	out := search(exitcode.Failed, "./neighbor", "--flaky", "TestReminder", "--seeds", "100")
	require.Contains(t, out, "it fails in one process with TestSignUp")
}
