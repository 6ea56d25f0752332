package main

import (
	"os"
	"os/exec"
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

// searchTypes runs windtunnel test --types, which generates and searches a concurrent test for each type of a module.
// Its time limit is so long that only the number of runs ends the search. want is the expected exit code.
func searchTypes(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, out := testCommandLine(t, append([]string{"test", "--types", "--seed", "1", "--for", "20m"}, args...)...)
	require.Equal(t, want, code, out)
	return out
}

func TestTypesAreSearchedWithoutTests(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	enterCopyOfTypes(t, "testdata/types")
	out := searchTypes(t, exitcode.Failed, "--seeds", "4", "--shrink", "0", "--out", t.TempDir())
	require.Equal(t, 1, strings.Count(out, "--- FAIL: example.com/shop.TestTypes_Stock: data race"), out)
	require.Contains(t, out, "--- FAIL: example.com/shop.TestTypes_Cart: deadlock")
	require.Contains(t, out, "this also happens when the calls follow each other")
	require.NotRegexp(t, `--- \w+: example.com/shop.TestTypes_(Belt|Lift|Line)`, out, "these are correct")
	require.Contains(t, out, "--- FAIL: example.com/shop.TestTypes_Orders: deadlock")
	require.Contains(t, out, "--- NOTE: example.com/shop.TestTypes_Till: data race")
	require.Contains(t, out, "to decide it, edit its test: windtunnel ops --write example.com/shop.Till")
	require.Regexp(t, `the goroutine that shop.\(\*Alarm\).Ring has started at shop.go:\d+ \(chan receive\)`, out)
	require.Regexp(t, `not searched: example.com/shop.TestTypes_Depot: .*more than 16 MiB`, out)
	require.Contains(t, out, "--- FAIL: example.com/shop.TestTypes_Door: crash")
	require.Regexp(t, `--- NOTE: example.com/shop.TestTypes_Printer: .*\n.*\n.*also fail one after the other`, out)
	require.Regexp(t, `not searched: example.com/shop.TestTypes_Scanner: .*needs a value of reflect.Type`, out)
	require.Regexp(t, `not searched: example.com/shop.TestTypes_Safe: it cannot be constructed: .*wrong code`, out)
	require.Contains(t, out, "Put in TestTypes_Drawer, which has returned in no run")
	require.Regexp(t, `no verdict: \S+_Drawer: 1 run had an operation that always panics`, out)
	require.Contains(t, out, "refused to start /bin/true")
	require.Contains(t, out, "refused to start /bin/false")
	require.NotRegexp(t, `TestTypes_Till.*constructed|FAIL: \S+_Till`, out)
	require.NotContains(t, out, "go test -run")
	files, err := filepath.Glob("*")
	require.NoError(t, err)
	require.Equal(t, []string{"go.mod", "porter.go", "scanner.go", "shop.go", "spin"}, files)
}

func TestOnlyALivelockThatNeedsConcurrencyIsAFailure(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	enterCopyOfTypes(t, "testdata/types")
	out := searchTypes(t, exitcode.Failed, "./spin", "--seeds", "6", "--shrink", "0")
	require.Contains(t, out, "--- FAIL: example.com/shop/spin.TestTypes_Counter: no end")
	require.Regexp(t, `--- NOTE: \S+_Spinlock: no end.*\n.*\n.*may spin while it waits`, out)
	require.Regexp(t, `--- NOTE: \S+_Flag: no end.*\n.*\n.*keeps running`, out)
	require.Contains(t, out, "--- FAIL: example.com/shop/spin.TestTypes_Names: data race")
	require.Equal(t, 4, strings.Count(out, "\n--- "), out)
}

// The sample has the format "type test v1". Never regenerate it: files of that format must keep replaying.
func TestAStoredTestOfATypeIsReplayed(t *testing.T) {
	need.CC(t)
	sample, err := filepath.Abs("testdata/type-test-v1.json")
	require.NoError(t, err)
	enterCopyOfTypes(t, "testdata/types")
	code, out := testCommandLine(t, "replay", sample)
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "failed: data race at shop.go:19")
}

// A failure file of --types contains its generated test. Searches replay that test, not the test that is generated now.
func TestEachSearchReplaysAFileAgainstItsOwnTest(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	sample, err := os.ReadFile("testdata/type-test-v1.json")
	require.NoError(t, err)
	enterCopyOfTypes(t, "testdata/types")
	source, err := os.ReadFile("shop.go")
	require.NoError(t, err)
	const items = "func (s *Stock) Items"
	require.NoError(t, os.MkdirAll("testdata/failures", 0o700))
	for name, text := range map[string]string{
		"testdata/failures/stock.json": string(sample),
		"spin/spin_test.go":            "package spin\n\nimport \"testing\"\n\nfunc TestNothing(*testing.T) {}\n",
		// The test that is generated now leaves out the method that races.
		"shop.go": strings.Replace(string(source), "\n"+items, "// Do not call it.\n"+items, 1),
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	const replayed = "replayed testdata/failures/stock.json: it still fails"
	require.Contains(t, searchTypes(t, exitcode.Failed, "--seeds", "2", "--run", "Stock"), replayed)
	code, out := testCommandLine(t, "test", "./...", "--seeds", "2", "--for", "20m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, replayed)
}

// A draft is the test that windtunnel ops --write generates. It runs without a change to the user's go.mod.
func TestADraftRunsWithoutAChangeOfTheModule(t *testing.T) {
	need.CC(t)
	enterCopyOfTypes(t, "testdata/types")
	module, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	for _, want := range []int{0, exitcode.NotWritten} {
		code, out := testCommandLine(t, "ops", "--write", "example.com/shop.Door")
		require.Equal(t, want, code, out)
		require.FileExists(t, "door_ops_test.go")
	}
	code, out := testCommandLine(t, "test", "--seed", "1", "--seeds", "8", "--for", "20m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "--- FAIL: example.com/shop.TestDoorOperations")
	require.Contains(t, out, "plain Go test: testdata/failures/Close")
	for _, command := range []string{"test ./...", "mod tidy"} {
		out, err := exec.Command("go", strings.Fields(command)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	after, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	require.Equal(t, string(module), string(after))
}

func TestAnAcceptedRaceOfATypeHidesNoNewOne(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	enterCopyOfTypes(t, "testdata/types")
	args := []string{"--seeds", "8", "--shrink", "0", "--run", "Stock"}
	searchTypes(t, exitcode.Failed, args...)
	code, out := testCommandLine(t, "accept", "--all", "--reason", "planted")
	require.Equal(t, exitcode.OK, code, out)
	require.NotContains(t, out, "left out")
	require.Contains(t, searchTypes(t, exitcode.OK, append(args, "--seed", "2")...), "--- ACCEPTED: ")

	source, err := os.ReadFile("shop.go")
	require.NoError(t, err)
	edited := strings.NewReplacer("\titems int\n", "\titems, reads int\n",
		"\treturn s.items\n", "\ts.reads++\n\treturn s.items\n").Replace(string(source))
	require.NoError(t, os.WriteFile("shop.go", []byte(edited), 0o600))
	require.Contains(t, searchTypes(t, exitcode.Failed, args...), "data race at shop.go:22")
}

func TestANoteOfATypeIsNoPassUntilItIsAccepted(t *testing.T) {
	need.Full(t)
	enterCopyOfTypes(t, "testdata/types")
	args := []string{"--seeds", "4", "--shrink", "0", "--run", "Till"}
	require.Contains(t, searchTypes(t, exitcode.NotStarted, args...), "--- NOTE: ")
	require.Contains(t, searchTypes(t, exitcode.NotStarted, args...), "--- NOTE: ", "its file is replayed")
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	code, out := testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.NotStarted, code, out)
	accepted := "format: 1\naccepted:\n"
	for _, file := range files {
		accepted += "  " + filepath.Base(file) + ": it is setup\n"
	}
	require.NoError(t, os.WriteFile("testdata/failures/accepted.yaml", []byte(accepted), 0o600))
	require.Contains(t, searchTypes(t, 0, args...), "--- ACCEPTED: ")
}

func TestAFindingOfATypeIsReplayedAcceptedAndVerified(t *testing.T) {
	need.Full(t)
	enterCopyOfTypes(t, "testdata/types")
	out := searchTypes(t, exitcode.Failed, "--seeds", "8", "--shrink", "5m", "--run", "Stock|Door|Cart")
	require.Contains(t, out, "plain Go test: testdata/failures/Pay")
	require.Regexp(t, `plain Go test: testdata/failures/Close(_2)?_Close`, out)
	require.Regexp(t, `plain Go test: testdata/failures/(Add_Items|Items_Add)`, out)
	require.NoFileExists(t, "written")

	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	plain, err := filepath.Glob("testdata/failures/*_test.go")
	require.NoError(t, err)
	require.Equal(t, []int{3, 3}, []int{len(files), len(plain)}, "each bug has one failure file and one plain test")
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
	for _, name := range plantedTypes {
		require.Contains(t, out, "--- FAIL: example.com/planted.TestTypes_"+name+":")
	}
	require.Contains(t, out, "as for a WaitGroup that grows")
	require.NotContains(t, out, "TestTypes_Correct")
}
