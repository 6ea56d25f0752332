package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// enterHabits changes to a copy of the module in testdata/habits. Its packages imitate the habits of real tests, such
// as defining flags, writing into the source tree, or depending on other tests.
func enterHabits(t *testing.T) {
	t.Helper()
	need.Compiler(t)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/habits")))
	t.Chdir(module)
}

// expectExit runs a command line that must end with a code, and returns its output.
func expectExit(t *testing.T, code int, line string) string {
	t.Helper()
	got, out := testCommandLine(t, strings.Fields(line)...)
	require.Equal(t, code, got, out)
	return out
}

// fixedSeedFlags gives a search a fixed seed and 100 runs, with a time limit that does not cut it short.
const fixedSeedFlags = " --seed=1 --seeds=100 --for=20m"

func onlyFailureFile(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	require.NoError(t, err)
	require.Len(t, files, 1)
	return files[0]
}

// windtunnel test gives a test binary the same file name and flags as go test does.
func TestTheBinaryHasTheNameAndTheFlagsOfGoTest(t *testing.T) {
	enterHabits(t)
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")) // The command changes it.
	out := expectExit(t, exitcode.Failed, "test -ldflags=-X=example.com/habits/flags.version=7 ./flags"+fixedSeedFlags+
		" -count=1 -timeout 1h --shrink=0 -buyers 2")
	require.Contains(t, out, "oversold")
	require.Contains(t, out, "--arg=-buyers --arg=2")
	expectExit(t, exitcode.Failed, "test --replay "+onlyFailureFile(t, "flags/testdata/failures/*.json"))
	expectExit(t, exitcode.Usage, "test -args -test.cpuprofile=x")
}

func TestAFailureThatWritesIntoTheSourceTreeIsReportedAndLeavesNothing(t *testing.T) {
	enterHabits(t)
	require.Contains(t, expectExit(t, exitcode.Failed, "test ./saves"+fixedSeedFlags), "oversold")
	require.NoDirExists(t, "saves/testdata/inputs")
}

func TestTestsAreSearchedTogetherWithOtherTestsOfTheirPackage(t *testing.T) {
	for folder, want := range map[string]string{
		"late":     `"test":"TestCounts","neighbors":\["TestRuns"\]`,
		"order":    `"test":"TestReads","neighbors":\["TestWrites"\]`,
		"parallel": `"test":"Test(Left|Right)","neighbors":\["Test(Left|Right)"\]`,
	} {
		t.Run(folder, func(t *testing.T) {
			enterHabits(t)
			search := "test ./" + folder + fixedSeedFlags
			require.Regexp(t, want, expectExit(t, exitcode.Failed, search+" --json"))
			file := onlyFailureFile(t, folder+"/testdata/failures/*.json")
			require.Regexp(t, want, expectExit(t, exitcode.Failed, "test --json --replay "+file))
			require.Contains(t, expectExit(t, exitcode.Failed, search+" -json"), `"Action":"fail"`)

			expectExit(t, exitcode.OK, "accept --all --reason later")
			require.NotContains(t, expectExit(t, exitcode.OK, search+" -json"), `"Action":"fail"`)
			require.Contains(t, expectExit(t, exitcode.Failed, "verify --no-race "+file), "still fails")
		})
	}
}

// failuresOfOrders returns the paths of the two failure files of package orders in the folder out, keyed by the last
// word of each failure's message.
func failuresOfOrders(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	paths, _ := filepath.Glob("out/orders.*.json")
	for _, path := range paths {
		file, err := explore.ReadFile(path)
		require.NoError(t, err)
		words := strings.Fields(file.Failure.Message)
		files[words[len(words)-1]] = path
	}
	require.Len(t, files, 2)
	return files
}

func TestVerifyLeavesOutTheRunsOfAnAcceptedFailure(t *testing.T) {
	enterHabits(t)
	expectExit(t, exitcode.Failed, "test ./orders --out=out"+fixedSeedFlags)
	files := failuresOfOrders(t)
	text, err := os.ReadFile("orders/orders_test.go")
	require.NoError(t, err)
	fixed := strings.Replace(string(text), "money.Store(money.Load() + 1)", "money.Add(1)", 1)
	require.NoError(t, os.WriteFile("orders/orders_test.go", []byte(fixed), 0o600))

	verify := "verify --seed=1 --no-race --rarer=1 --out=new " + files["money"]
	require.Contains(t, expectExit(t, exitcode.Failed, verify), "fails in another way")
	expectExit(t, exitcode.Usage, "accept --reason=later "+files["views"]+" missing.json")
	require.NoDirExists(t, "orders/testdata", "a wrong file changes nothing")
	require.Contains(t, expectExit(t, exitcode.OK, "accept --reason=later "+files["views"]), "orders/testdata/failures")
	require.Contains(t, expectExit(t, exitcode.OK, verify), "had an accepted failure")
}
