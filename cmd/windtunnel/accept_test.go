package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// plantedBugs has the bugs that the variable BUGS can enable in testdata/pairs. Neighbors in this list are the hardest
// to tell apart.
var plantedBugs = []string{
	"leak", "other leak", "crash", "other crash", "deadlock", "other deadlock", "other error", "error", "other row",
	"other check",
}

// searchBugs searches testdata/pairs with two bugs enabled. It returns the output, and the numbers of reported and of
// accepted failures.
func searchBugs(t *testing.T, first, second string, seed uint64) (out string, failed, accepted int) {
	t.Setenv("BUGS", first+","+second)
	code, out := testCommandLine(t, "test", "--seed", fmt.Sprint(seed), "--seeds", "100", "--for", "20m",
		"--shrink", "0")
	failed, accepted = strings.Count(out, "--- FAIL: "), strings.Count(out, "--- ACCEPTED: ")
	require.Equal(t, min(failed, exitcode.Failed), code, out)
	return out, failed, accepted
}

// moveLines inserts empty lines at random into the files of testdata/pairs.
func moveLines(t *testing.T, random *rand.Rand) {
	for _, name := range []string{"shop.go", "shop_test.go"} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		lines := strings.Split(string(text), "\n")
		for range 1 + random.IntN(6) {
			lines = slices.Insert(lines, random.IntN(len(lines)), "")
		}
		require.NoError(t, os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o600))
	}
}

func TestAcceptingABugHidesNoOtherAndSurvivesMovedLines(t *testing.T) {
	need.Compiler(t)
	enterModule(t, "testdata/pairs")
	random := rand.New(rand.NewPCG(1, 2))
	for _, bug := range need.AtFull([]string{"deadlock", "error"}, plantedBugs) {
		require.NoError(t, os.RemoveAll("testdata"))
		out, failed, _ := searchBugs(t, bug, "", 1)
		require.Equal(t, 1, failed, out)
		code, out := testCommandLine(t, "accept", "--all", "--reason", "planted")
		require.Equal(t, exitcode.OK, code, out)
		kept := filepath.Join(t.TempDir(), "kept")
		require.NoError(t, os.CopyFS(kept, os.DirFS("testdata")))
		moveLines(t, random)
		next := plantedBugs[(slices.Index(plantedBugs, bug)+1)%len(plantedBugs)]
		for _, other := range need.AtFull([]string{next}, plantedBugs) {
			// The order of the two bugs is random. If the other bug is first, the replay of the accepted file hits that
			// bug.
			pair, want := []string{bug, other}, 1
			random.Shuffle(2, func(i, j int) { pair[i], pair[j] = pair[j], pair[i] })
			if other == bug {
				want = 0
			}
			out, failed, accepted := searchBugs(t, pair[0], pair[1], 2+random.Uint64N(1000))
			require.Equal(t, []int{want, 1}, []int{failed, accepted}, "%s is accepted among %q\n%s", bug, pair, out)
			require.NoError(t, errors.Join(os.RemoveAll("testdata"), os.CopyFS("testdata", os.DirFS(kept))))
		}
	}
}

func TestAcceptLeavesOutAFixedBug(t *testing.T) {
	need.Compiler(t)
	enterModule(t, "testdata/pairs")
	searchBugs(t, "leak", "crash", 1)
	require.FileExists(t, "testdata/failures/.gitignore")
	t.Setenv("BUGS", "leak,")
	code, out := testCommandLine(t, "accept", "--all", "--reason", "planted")
	require.Equal(t, exitcode.OK, code, out)
	require.Contains(t, out, "left out: example.com/pairs.TestServe: panic at ")

	out, failed, accepted := searchBugs(t, "", "crash", 1)
	require.Equal(t, []int{1, 0}, []int{failed, accepted}, out)
	require.Contains(t, out, "accepted, but not seen in this search: ")

	t.Setenv("BUGS", ",")
	code, out = testCommandLine(t, "accept", "--all", "--no-replay", "--reason", "only in CI")
	require.Equal(t, exitcode.OK, code, out)
	require.Contains(t, out, "accepted: example.com/pairs.TestServe: panic at ")
}

func TestAcceptingAWrongResultOfATypeHidesNoOther(t *testing.T) {
	need.Nightly(t)
	enterModule(t, "testdata/ops")
	search := func(bugs, seed string) (out string, failed int) {
		t.Setenv("BUGS", bugs)
		code, out := testCommandLine(t, "test", "./counters", "--seed", seed, "--seeds", "40", "--for", "20m")
		failed = strings.Count(out, "--- FAIL: ")
		require.Equal(t, min(failed, exitcode.Failed), code, out)
		return out, failed
	}
	acceptAll := func() {
		code, out := testCommandLine(t, "accept", "--all", "--reason", "planted")
		require.Equal(t, exitcode.OK, code, out)
	}
	out, failed := search("invoices", "1")
	require.Equal(t, 1, failed, out)
	acceptAll()
	out, failed = search("orders,invoices", "2")
	require.Equal(t, 1, failed, out)
	require.Contains(t, out, "--- FAIL: example.com/planted/counters.TestCounters/Order;Order")

	if need.AtFull(true, false) { // The rest runs only at the effort level full.
		return
	}
	require.NoError(t, os.RemoveAll("counters/testdata"))
	out, failed = search("orders,invoices", "2")
	require.Equal(t, 2, failed, out)
	acceptAll()
	out, failed = search("orders,invoices", "3")
	require.Zero(t, failed, "a single call of accept must cover both failures\n%s", out)
}

func TestAcceptingAHangOfATypeHidesNoOther(t *testing.T) {
	need.Nightly(t)
	enterModule(t, "testdata/ops")
	search := func(bugs, seed string, want int) string {
		t.Setenv("BUGS", bugs)
		code, out := testCommandLine(t, "test", "./hangs", "--no-plain", "--seed", seed, "--seeds=40", "--for=20m")
		require.Equal(t, want, code, out)
		return out
	}
	search("pay", "1", exitcode.Failed)
	code, out := testCommandLine(t, "accept", "--all", "--reason", "planted")
	require.Equal(t, exitcode.OK, code, out)
	search("pay", "2", exitcode.OK)
	require.Contains(t, search("pay,ship", "2", exitcode.Failed), "Ship() never returns")
}
