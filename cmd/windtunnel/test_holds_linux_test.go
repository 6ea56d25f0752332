package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
)

// searchHolds searches a test of testdata/holds. That module's bugs need a hold: a goroutine that stands still between
// two steps while a fault begins.
func searchHolds(t *testing.T, test string, flags ...string) (code int, out string) {
	t.Helper()
	search := []string{"test", ".", "--run", "^" + test + "$", "--seed=1", "--for=20m"}
	return testCommandLine(t, append(search, flags...)...)
}

// editJanitor replaces a text in janitor.go, the source of the server in the test's copy of the module.
func editJanitor(t *testing.T, old, changed string) {
	t.Helper()
	text, err := os.ReadFile("janitor.go")
	require.NoError(t, err)
	require.Contains(t, string(text), old)
	require.NoError(t, os.WriteFile("janitor.go", []byte(strings.Replace(string(text), old, changed, 1)), 0o600))
}

func TestHoldsFindAShutdownWithinAnOperation(t *testing.T) {
	need.Nightly(t)
	enterModule(t, "testdata/holds")
	code, out := searchHolds(t, "TestShutdown", "--seeds=40", "--shrink=10m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `holds: \d+ places seen; \d+ held so far, [1-9]\d* of them during a fault`, out)
	require.Regexp(t, `every server shuts down\n(?s:.*)on its machines:\n`+
		`  a after \S+: a goroutine is held for 20ms at janitor.go:43  sizes <- reply\n`+
		`  a after \S+: it gets SIGTERM, .*\n[^ ]`, out)
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	require.Contains(t, string(text), "fault hold/janitor.go:43 from janitor.go:18/pass")

	editJanitor(t, "\t<-terminated\n", "\t_, _ = <-terminated, os.Getenv(\"other addresses\")\n")
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, "the failure file still replays after a rebuild: %s", out)

	editJanitor(t, "// store hangs", "// The lines move.\n// store hangs")
	code, out = testCommandLine(t, "verify", files[0], "--no-race", "--seed=1", "--out", t.TempDir())
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "still fails")

	editJanitor(t, "\t\t<-reply\n", "\t\tselect {\n\t\tcase <-reply:\n\t\tcase <-closing:\n\t\t}\n")
	code, out = testCommandLine(t, "verify", files[0], "--no-race", "--seed=1", "--rarer=1", "--json")
	require.Zero(t, code, out)
	require.Regexp(t, `"places": ?\[\s*"janitor.go:[\d-]+"`, out, "verify aims its runs at the held line")
}

// Holds of limited length do not fail a correct test, and the counts of holds for each source line add up over
// searches.
func TestHoldsKeepTheirBoundAndTheCorpusKeepsTheirCounts(t *testing.T) {
	need.Compiler(t)
	enterModule(t, "testdata/holds")
	holds := func() (sum int) {
		code, out := searchHolds(t, "TestLease", "--seeds=20", "--out=night")
		require.Zero(t, code, out)
		require.Regexp(t, `reached .*a goroutine is held for 100 ms`, out)
		places, err := planner.ReadPlaces("night") // the numbers of holds, by test, source line and kind of fault
		require.NoError(t, err)
		for _, byKind := range places["example.com/holds.TestLease"] {
			sum += byKind["partition"]
		}
		return sum
	}
	first := holds()
	require.Positive(t, first)
	require.Greater(t, holds(), first)
}

func TestALivelockEndsItsRunButNotTheSearch(t *testing.T) {
	need.Nightly(t)
	enterModule(t, "testdata/holds")
	code, out := searchHolds(t, "TestLivelock", "--seeds=14", "--shrink=0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `in [2-9] of 14 runs\nno livelock follows the faults\n.* over 500 messages a second`, out)

	code, out = searchHolds(t, "TestBusyForAWhile", "--seeds=11")
	require.Zero(t, code, "the control run shows that the servers recover: %s", out)
	require.Regexp(t, `hold [1-9]`, out)
}

// In a search with holds, some runs pause their crashes until an outage has ended, and other runs keep crashing nodes.
func TestFaultsWaitOutAnOutageInSomeRunsWithHolds(t *testing.T) {
	need.Nightly(t)
	enterModule(t, "testdata/holds")
	code, out := searchHolds(t, "TestOutage", "--seeds=24")
	require.Zero(t, code, out)
	require.Regexp(t, `crashes wait out the outage, and continue [1-9]`, out)
	require.Regexp(t, `crashes continue during the outage [1-9]`, out)
}
