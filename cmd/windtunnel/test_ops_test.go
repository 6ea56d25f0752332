package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The tests in testdata/ops use package sim/ops to call the methods of types concurrently. All but one of these types
// have a bug that go test seldom finds.
func TestBugsOfTypesAreFoundByTheirOperations(t *testing.T) {
	need.Full(t)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/ops")))
	workspace := fmt.Sprintf("go 1.27.0\n\nuse .\n\nuse %q\n", root)
	require.NoError(t, os.WriteFile(filepath.Join(module, "go.work"), []byte(workspace), 0o600))
	t.Chdir(module)

	planted := []string{"LostWakeUp", "DoubleClose", "OffByOne", "SendInGoroutine", "LeakOnTimeout"}
	if need.AtFull(false, true) {
		planted = append(planted, "LockOrder", "SendAfterClose", "StopDuringStart", "CheckThenAct", "StaleAfterReset",
			"LostUpdate", "CloseDuringSleep", "RestartBesideWait")
	}
	// --for is long, so that --seeds ends the search even on a busy machine.
	code, out := testCommandLine(t, "test", ".", "--run", "^Test("+strings.Join(planted, "|")+"|Correct)$",
		"--seed", "1", "--seeds", "20", "--for", "20m", "--shrink", "10s")
	require.Equal(t, exitcode.Failed, code, out)
	for _, name := range planted {
		require.Contains(t, out, "--- FAIL: example.com/planted.Test"+name)
	}
	require.NotContains(t, out, "FAIL: example.com/planted.TestCorrect")
	require.Contains(t, out, "plain Go test: testdata/failures/Stop_Stop-", "it needs only the standard library")

	// Every finding replays in a new process.
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(files), len(planted), out)
	for _, file := range files {
		code, out = testCommandLine(t, "test", "--replay", file)
		require.Equal(t, exitcode.Failed, code, "%s: %s", file, out)
	}
	code, out = testCommandLine(t, "replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "repeat it: go test -run ")
}

// Goroutines that poll keep taking steps in all later runs of a process. That must not count as a failure, nor hide a
// real failure.
func TestBugsOfTypesAreFoundBesideGoroutinesThatPoll(t *testing.T) {
	need.Full(t)
	enterModule(t, "testdata/ops")
	code, out := testCommandLine(t, "test", "./polling", "--seed", "1", "--seeds", "4", "--for", "20m", "--shrink", "0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `\na call never returns in TestHangs\n(  .*\n)*  .*Drain\(\) never returns`, out)
	require.NotContains(t, out, "TestCorrect")
}
