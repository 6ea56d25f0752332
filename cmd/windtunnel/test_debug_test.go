package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// debugsNodeA replays a failure of a cluster with a fake debugger, which records the arguments of the process that
// waits to be debugged.
func debugsNodeA(t *testing.T, file string) {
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
	require.Contains(t, string(seen), "NeverReady")

	code, out = testCommandLine(t, "test", "--replay", file, "--debug-node", "b")
	require.Equal(t, exitcode.NotStarted, code, out)
}
