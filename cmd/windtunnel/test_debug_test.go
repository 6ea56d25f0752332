package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// checkDebugOfNodeA checks that --debug-node attaches a debugger to node a while it replays a cluster's failure file. A
// fake dlv records the command line of the process to which it attaches.
func checkDebugOfNodeA(t *testing.T, file string) {
	t.Helper()
	folder := t.TempDir()
	t.Setenv("PATH", folder+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("SEEN", filepath.Join(folder, "seen"))
	debugger := "#!/bin/sh\n" + `test "$1 $3" = "attach --headless" && cat "/proc/$2/cmdline" >"$SEEN"` + "\n"
	require.NoError(t, os.WriteFile(filepath.Join(folder, "dlv"), []byte(debugger), 0o700))
	code, out := testCommandLine(t, "test", "--replay", file, "--debug-node", "a", "--", "--headless")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "node a waits at its start number 1")
	seen, err := os.ReadFile(filepath.Join(folder, "seen"))
	require.NoError(t, err)
	require.Contains(t, string(seen), "NeverReady") // part of the name of the test, which the node's process runs

	code, out = testCommandLine(t, "test", "--replay", file, "--debug-node", "b")
	require.Equal(t, exitcode.NotStarted, code, out)
}
