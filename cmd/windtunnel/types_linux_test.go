package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// enterCopyOfTypes changes to a copy of a module that cannot import windtunnel.
func enterCopyOfTypes(t *testing.T, folder string) {
	need.Landlock(t)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS(folder)))
	t.Chdir(module)
}

// searchTypes runs a search that only the number of its runs ends.
func searchTypes(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, out := testCommandLine(t, append([]string{"test", "--types", "--seed", "1", "--for", "20m"}, args...)...)
	require.Equal(t, want, code, out)
	return out
}

func TestTypesAreSearchedWithoutTests(t *testing.T) {
	need.CC(t)
	enterCopyOfTypes(t, "testdata/types")
	out := searchTypes(t, exitcode.Failed, "--seeds", "4", "--shrink", "0", "--out", t.TempDir())
	require.Equal(t, 1, strings.Count(out, "--- FAIL: example.com/shop.TestTypes_Stock: data race"), out)
	require.Contains(t, out, "--- FAIL: example.com/shop.TestTypes_Cart: deadlock")
	require.Contains(t, out, "this also happens when the calls follow each other")
	require.Contains(t, out, "--- NOTE: example.com/shop.TestTypes_Belt")
	require.Contains(t, out, "--- NOTE: example.com/shop.TestTypes_Lift")
	require.Regexp(t, `not searched: example.com/shop.TestTypes_Depot: .*more than 16 MiB`, out)
	require.Contains(t, out, "--- FAIL: example.com/shop.TestTypes_Door: crash")
	require.Regexp(t, `--- NOTE: example.com/shop.TestTypes_Printer: .*\n.*\n.*also fail one after the other`, out)
	require.Regexp(t, `not searched: example.com/shop.TestTypes_Scanner: .*NewScanner needs`, out)
	require.Regexp(t, `not searched: example.com/shop.TestTypes_Safe: it cannot be constructed: .*wrong code`, out)
	require.NotContains(t, out, "TestTypes_Till")
	require.NotContains(t, out, "go test -run")
	files, err := filepath.Glob("*")
	require.NoError(t, err)
	require.Equal(t, []string{"go.mod", "shop.go", "spin"}, files)
}

func TestOnlyALivelockThatNeedsConcurrencyIsAFailure(t *testing.T) {
	need.CC(t)
	enterCopyOfTypes(t, "testdata/types")
	out := searchTypes(t, exitcode.Failed, "./spin", "--seeds", "6", "--shrink", "0")
	require.Contains(t, out, "--- FAIL: example.com/shop/spin.TestTypes_Counter: no end")
	require.Regexp(t, `--- NOTE: \S+_Spinlock: no end.*\n.*\n.*may spin while it waits`, out)
	require.Regexp(t, `--- NOTE: \S+_Flag: no end.*\n.*\n.*keeps running`, out)
	require.Contains(t, out, "data races in the longest runs of TestTypes_")
	require.Contains(t, out, "--- FAIL: example.com/shop/spin.TestTypes_Names: data race")
	require.Equal(t, 4, strings.Count(out, "\n--- "), out)
}

// The sample has the format "type test v1". Never write it again.
func TestAStoredTestOfATypeIsReplayed(t *testing.T) {
	need.CC(t)
	sample, err := filepath.Abs("testdata/type-test-v1.json")
	require.NoError(t, err)
	enterCopyOfTypes(t, "testdata/types")
	code, out := testCommandLine(t, "replay", sample)
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "failed: data race at shop.go:19")
}

func TestANoteOfATypeIsNeitherAFailureNorAPass(t *testing.T) {
	need.Full(t)
	enterCopyOfTypes(t, "testdata/types")
	searchTypes(t, exitcode.NotStarted, "--seeds", "2", "--shrink", "0", "--run", "Printer")
	out := searchTypes(t, 0, "--seeds", "2", "--shrink", "0", "--run", "Printer|Till")
	require.Contains(t, out, "--- NOTE: ")
	require.NoDirExists(t, "testdata")
}

func TestAFindingOfATypeIsReplayedAcceptedAndVerified(t *testing.T) {
	need.Full(t)
	enterCopyOfTypes(t, "testdata/types")
	out := searchTypes(t, exitcode.Failed, "--seeds", "8", "--run", "Stock|Door|Cart")
	require.Contains(t, out, "plain Go test: testdata/failures/Pay")
	require.Regexp(t, `plain Go test: testdata/failures/Close(_2)?_Close`, out)
	require.Regexp(t, `plain Go test: testdata/failures/(Add_Items|Items_Add)`, out)
	require.NoFileExists(t, "written")

	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	plain, err := filepath.Glob("testdata/failures/*_test.go")
	require.NoError(t, err)
	require.Equal(t, []int{3, 3}, []int{len(files), len(plain)}, "one of each for a cause")
	accepted, race := "format: 1\naccepted:\n", ""
	for _, file := range files {
		code, out := testCommandLine(t, "replay", file)
		require.Equal(t, exitcode.Failed, code, out)
		accepted += "  " + filepath.Base(file) + ": known\n"
		if strings.Contains(file, "Items") {
			race = file
		}
	}
	require.NoError(t, os.WriteFile("testdata/failures/accepted.yaml", []byte(accepted), 0o600))
	require.Contains(t, searchTypes(t, 0, "--seeds", "8", "--run", "Stock|Door|Cart"), "--- ACCEPTED: ")

	source, err := os.ReadFile("shop.go")
	require.NoError(t, err)
	verify := func(want int, old, edited string) {
		require.NoError(t, os.WriteFile("shop.go", []byte(strings.Replace(string(source), old, edited, 1)), 0o600))
		code, out := testCommandLine(t, "verify", race, "--for", "20m", "--rarer", "2", "--seed", "1")
		require.Equal(t, want, code, out)
	}
	verify(exitcode.Failed, "has a reader without the lock", "is not thread-safe") // The stored test still runs.
	verify(0, "\treturn s.items", "\ts.mu.Lock()\n\tdefer s.mu.Unlock()\n\treturn s.items")
}

func TestPlantedBugsOfTypesAreFoundWithoutTheirTests(t *testing.T) {
	need.Full(t)
	enterCopyOfTypes(t, "testdata/ops")
	require.NoError(t, os.Remove("planted_test.go"))
	out := searchTypes(t, exitcode.Failed, "--seeds", "20", "--shrink", "0")
	for name := range strings.FieldsSeq(`LostWakeUp DoubleClose OffByOne SendInGoroutine LeakOnTimeout LockOrder
		SendAfterClose StopDuringStart CheckThenAct StaleAfterReset LostUpdate CloseDuringSleep RestartBesideWait`) {
		require.Contains(t, out, "--- FAIL: example.com/planted.TestTypes_"+name+":")
	}
	require.Contains(t, out, "as for a WaitGroup that grows")
	require.NotContains(t, out, "TestTypes_Correct")
}
