package main

import (
	"archive/zip"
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

// The tests of the module in testdata/cluster check what the comments of package sim/cluster promise. Some fail on
// purpose; TestCopiesLinesInOneOrder has a race between nodes.
func TestClustersOfOrdinaryPrograms(t *testing.T) {
	need.Full(t)
	inClusterModule(t)
	release(t, "example.com/store", "v1.0.0", "cmd/store/main.go")

	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "30", "--for", "20m", "--shrink", "10s")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `FAIL: \S+TestBrokenAssertionWithoutACluster: `, out)
	require.Regexp(t, `reached +a connection breaks \d+, an answer is slow \d+`, out)
	require.Contains(t, out, "9 of 9 tests repeat exactly; not compared: ")
	require.Regexp(t, `FAIL: \S+WrongFlag: .*\n.*\n +node a has ended by itself, exit code 2\n +flag provided`, out)
	require.Regexp(t, `FAIL: \S+TestWaitsForEver: .*\ndeadlock at store_test.go:\d+`, out)
	require.Regexp(t, `not searched: \S+TestNoSuchPackage: .*\n.*/cmd/shop: directory not found`, out)
	require.Contains(t, out, "TestMachinesHaveNoRawSockets wanted from outside: refused a raw socket\n")
	require.Contains(t, out, "TestTwoClustersAtOnce has a cluster already")
	require.Contains(t, out, "start a: the function uses variables of the test")
	require.Regexp(t, `--- FAIL: example\.com/store\.TestCopiesLinesInOneOrder: .*\nstore_test\.go:\d+\n  b has `, out)
	for _, passes := range []string{"CopiesLines:", "UpgradesOneByOne", "Machines", "ProgramsEnd", "Connections"} {
		require.NotContains(t, out, "FAIL: example.com/store.Test"+passes)
	}
	files, err := filepath.Glob("testdata/failures/*InOneOrder*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "b has ")
}

// A crash of a node's program is a failure even if the test expects the program to exit.
func TestClustersReportCrashesAndOutput(t *testing.T) {
	need.Nightly(t)
	inClusterModule(t)
	code, out := testCommandLine(t, "test", "./crashes", "--seed", "1", "--seeds", "2", "--for", "20m", "--shrink", "0")
	require.Equal(t, exitcode.Failed, code, out)
	for test, text := range map[string]string{
		"PanicInShutdown": "panic: in the shutdown", "FatalErrorInShutdown": "fatal error: sync: unlock of unlocked",
		"PanicAtFullDisk": "panic: runtime error: invalid memory", "PanicOfAProgramThatMayEnd": "panic: at once",
	} {
		require.Regexp(t, `FAIL: \S+Test`+test+`: crash.*\n.*\n  node a has ended by itself, exit code 2\n  `+text, out)
	}
	require.NotRegexp(t, `\.TestExitInShutdown|also.*TestExitInShutdown`, out)
	require.Regexp(t, `\nlast output of its nodes:\n  a after 50\dms: waiting for licence.key\nall output: `, out)

	files, err := filepath.Glob("crashes/testdata/failures/*NeverReady*")
	require.NoError(t, err)
	require.Len(t, files, 3)
	page, file, log := files[0], files[1], files[2]
	for _, name := range []string{page, log} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Contains(t, string(text), "waiting for licence.key", name)
	}
	code, out = testCommandLine(t, "replay", file)
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "not so within 1s: not yet")
	_, seen := replayInDebugger(t, file)
	require.Contains(t, seen, "not so within 1s: not yet", "the test has its cluster in the debugger")
	checkDebugOfNodeA(t, file)
}

// Nodes are restarted with SIGTERM, and a test that waits beyond the limit of virtual time fails as a deadlock.
func TestClustersRestartGracefullyAndWaitLong(t *testing.T) {
	need.Full(t)
	inClusterModule(t)
	code, out := testCommandLine(t, "test", "./restarts", "--seed=1", "--seeds=6", "--for=20m", "--shrink=0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Equal(t, 3, strings.Count(out, "--- FAIL: "), out)
	require.Regexp(t, `deadlock at \S+_test.go:\d+\n +the test waits for the exit of the program on a`, out)
	require.Regexp(t, `FAIL: \S+TestPanicInShutdown: crash.*\n.*\n.*\n  panic: in the shutdown`, out)
	require.Regexp(t, `\n  [ab] after \S+: .*it gets SIGTERM, and starts again \S+ after its exit`, out)
	for _, reached := range []string{"a server shuts down", "a server is killed", "the signal ends a server"} {
		require.Regexp(t, `reached .*`+reached, out)
	}
	require.Regexp(t, `FAIL: \S+TestEndlessWait: .*\ndeadlock at restarts/restarts_test.go:\d+`, out)
	require.Regexp(t, `the test has waited for data from a for \S+ of virtual time, .*\n +the limit is 10m0s, `, out)
}

func TestTestsOfClustersChangeNoFileOfTheUser(t *testing.T) {
	inClusterModule(t)
	report, err := filepath.Abs("files/report")
	require.NoError(t, err)
	t.Setenv("REPORT", report)
	code, out := testCommandLine(t, "test", "./files", "--seed", "1", "--seeds", "3", "--for", "20m")
	require.Equal(t, exitcode.NotStarted, code, "go test skips the second test, so nothing checks it: %s", out)
	require.Contains(t, out, "files/report, went to a private copy")
	require.Regexp(t, `not searched: \S+TestWritesByAFixedPath: it writes \S+/files/report at \S+_test.go:\d+, `, out)
	require.NoDirExists(t, report)
}

func TestClustersWhoseProgramDoesNotBuildCannotRun(t *testing.T) {
	inClusterModule(t)
	code, out := testCommandLine(t, "test", ".", "--run", "^Test(NoSuchPackage|Connections)$", "--seeds", "1")
	require.Equal(t, exitcode.NotStarted, code, out)
	require.NotContains(t, out, "FAIL")
}

// inClusterModule changes to a copy of the module with the tests of clusters.
func inClusterModule(t *testing.T) {
	t.Helper()
	need.Compiler(t)
	enterModule(t, "testdata/cluster")
}

// release publishes a version of the module that is in the current folder, with the given files, on a local module
// proxy that the go command then uses.
func release(t *testing.T, module, version string, files ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMODCACHE").Output()
	require.NoError(t, err)
	cache := strings.TrimSpace(string(out))
	proxy := t.TempDir()
	folder := filepath.Join(proxy, filepath.FromSlash(module), "@v")
	require.NoError(t, os.MkdirAll(folder, 0o700))
	requirements, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(folder, version+".mod"), requirements, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "list"), []byte(version+"\n"), 0o600))
	info := fmt.Sprintf(`{"Version":%q}`, version)
	require.NoError(t, os.WriteFile(filepath.Join(folder, version+".info"), []byte(info), 0o600))
	archive, err := os.Create(filepath.Join(folder, version+".zip"))
	require.NoError(t, err)
	packed := zip.NewWriter(archive)
	for _, name := range append(files, "go.mod") {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		entry, err := packed.Create(module + "@" + version + "/" + name)
		require.NoError(t, err)
		_, err = entry.Write(text)
		require.NoError(t, err)
	}
	require.NoError(t, packed.Close())
	require.NoError(t, archive.Close())
	t.Setenv("GOPROXY", "file://"+proxy+",file://"+cache+"/cache/download")
	t.Setenv("GOMODCACHE", t.TempDir()) // the module cache of the machine stays as it is
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOFLAGS", strings.TrimSpace(os.Getenv("GOFLAGS")+" -modcacherw"))
}
