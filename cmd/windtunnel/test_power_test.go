package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// enterModule copies a folder and makes the copy the working directory. The copy is a module in a workspace that also
// contains windtunnel's module.
func enterModule(t *testing.T, folder string) {
	t.Helper()
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS(folder)))
	if _, err := os.Stat(filepath.Join(module, "go.mod")); err != nil {
		text := fmt.Sprintf("module example.com/%s\n\ngo 1.26.0\n", filepath.Base(folder))
		require.NoError(t, os.WriteFile(filepath.Join(module, "go.mod"), []byte(text), 0o600))
	}
	workspace := fmt.Sprintf("go 1.27.0\n\nuse .\n\nuse %q\n", root)
	require.NoError(t, os.WriteFile(filepath.Join(module, "go.work"), []byte(workspace), 0o600))
	t.Chdir(module)
}

// The power cuts in the tests of the logstore example find and explain each of its deliberate bugs within 100 seeds.
// The correct store passes.
func TestPowerCutsFindTheMistakesOfAStore(t *testing.T) {
	need.Full(t)
	enterModule(t, "../../examples/logstore")
	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "100", "--for", "20m", "--shrink", "10s")
	t.Log(out)
	require.Equal(t, exitcode.Failed, code, out)
	require.NotContains(t, out, "FAIL: example.com/logstore.TestPowerCuts:")
	for test, lost := range map[string]string{
		"TestPowerCutsWithATornTail":          `bytes of /log at \d+ are lost, .* s\.log\.Write\(`,
		"TestPowerCutsWithARenameWithoutSync": `bytes of /snapshot at 0 are lost.* file\.Write\(`,
		"TestPowerCutsWithAnIgnoredSyncError": `a sync fails, and \d+ bytes of /log at \d+ are lost, .* s\.log\.Sync\(`,
	} {
		require.Regexp(t, `(?s)--- FAIL: example\.com/logstore\.`+test+`: wrong result, in \d+ of 100 runs\n`+
			`logstore_test\.go:.{1,600}\n  store after \S+: the power fails.{1,800}`+lost, out)
	}

	// An ordinary build of the program shows the same failure on the disk that was kept.
	disks, err := filepath.Glob("testdata/failures/*WithoutSync*.disks/store")
	require.NoError(t, err)
	require.NotEmpty(t, disks)
	program := filepath.Join(t.TempDir(), "logstore")
	built, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./cmd/logstore").CombinedOutput()
	require.NoError(t, err, "%s", built)
	for _, disk := range disks {
		read := exec.CommandContext(t.Context(), program, "read")
		read.Dir = disk
		printed, err := read.CombinedOutput()
		require.True(t, err != nil || !strings.Contains(string(printed), "has 0\n"), "%s", printed)
	}
}

// The search chooses when nodes and disks fail. What a program has synced survives all these faults.
func TestDisturbancesFindAMissingSync(t *testing.T) {
	need.Full(t)
	enterModule(t, "testdata/ledger")
	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "60", "--for", "20m", "--shrink", "20s")
	t.Log(out)
	require.Equal(t, exitcode.Failed, code, out)
	require.NotContains(t, out, "FAIL: example.com/ledger.TestLinesAreKept:")
	require.NotContains(t, out, "FAIL: example.com/ledger.TestDisksHaveFaults:")
	require.NotContains(t, out, "FAIL: example.com/ledger.TestAPowerCutHasSeveralStates:")
	require.Regexp(t, `reached +three states \d+`, out)
	require.Regexp(t, `(?s)--- FAIL: example\.com/ledger\.TestLinesAreKeptWithoutSync: .*`+
		`\n  a after \S+: the power fails.*`+
		` (is|are) lost, by cmd/ledger/main\.go:\d+ `, out)
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, " is lost; there are ")
}

// Three servers of hashicorp/raft keep the entries that they have acknowledged, but only if they sync their log.
func TestPowerCutsFindARaftLogWithoutSync(t *testing.T) {
	need.Full(t)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	enterModule(t, "../../examples/raft")
	edit := exec.CommandContext(t.Context(), "go", "mod", "edit", "-replace=github.com/windtunnel/windtunnel="+root)
	require.NoError(t, edit.Run())
	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "16", "--for", "20m", "--shrink", "0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "raft.TestEntriesAreKept, 16 runs")
	require.NotContains(t, out, "raft.TestEntriesAreKept:")
	require.Regexp(t,
		`(?s)--- FAIL: \S+raft\.TestEntriesAreKeptWithoutSync: .* of /var/lib/raft/raft\.db at \d+ are lost`, out)
	require.NotContains(t, out, "raft.TestReadsAreLinearizable:")
	require.Regexp(t, `--- FAIL: \S+raft\.TestReadsBy\w+: broken invariant.*\nthe register is linearizable\n`, out)
	// The report may list the two failing tests below under one cause.
	for _, test := range []string{"TestReadsByLease", "TestReadsByLeaderFlag"} {
		require.Regexp(t, `(--- FAIL: \S+|also in )`+test, out)
	}
}
