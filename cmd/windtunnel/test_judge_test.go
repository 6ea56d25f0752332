package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// Assertions in a program, from package assert or from the Antithesis SDK, fail tests that check nothing themselves,
// also on disks that are full or lose power.
func TestAssertionsOfProgramsAreJudged(t *testing.T) {
	need.Full(t)
	enterModule(t, "testdata/tickets")
	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "30", "--for", "20m", "--shrink", "10s")
	t.Log(out)
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "6 of 6 tests repeat exactly")
	for _, text := range []string{
		`\nassertions, 186 runs\n  reached +a test has one schedule 31, (?s:.*)the disk fails \d+\n`,
		`\n  never +a ticket is refunded \(cmd/tickets/main.go:\d+ did not run\),\n` +
			` +tickets are sold out \(cmd/tickets/main.go:\d+ was false\)\n`,
		`TestOurs: broken invariant, .*\nno ticket is forgotten\n  Always is false on node shop after \S+\n` +
			`  cmd/tickets/main.go:\d+  assert.Always\(.*\nwhat goes wrong on its machines:\n  shop .* the power fails`,
		`TestAntithesis: broken invariant, .*\nno ticket is unknown\n.*\n.*\n  {"file":"tickets","left":\d+,`,
		`TestWithoutCluster: .*\nthe last ticket is sold twice\n  Unreachable is reached\n  tickets_test.go:\d+ .*\n` +
			`it fails when a goroutine is delayed:`,
		`\n3 failures:\n`,
	} {
		require.Regexp(t, text, out)
	}
	require.NotContains(t, out, "sim/assert/assert.go", "reporting an assertion is not a scheduling point")

	files, err := filepath.Glob("testdata/failures/*TestOurs*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	page := strings.TrimSuffix(files[0], ".json") + ".html"
	require.Contains(t, out, "\nsee: "+page+"\n")
	require.NoError(t, os.Remove(page))
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "identical")
	require.Contains(t, out, "Always is false on node shop")
	drawn, err := os.ReadFile(page)
	require.NoError(t, err)
	for _, text := range []string{
		`"nodes":\["test","shop","world"\]`, `"test → shop GET /0"`, `"200 OK: 1 from shop"`, `"the power fails`,
		`"spans":\[{"kind":"down","nodes":\[1\]`, `"messages":\[\[\d+,\d+,0\]`, `"failed":\d+`,
		`"fault (disturb/power cut/episode|aim/shop [^"]+/fault) \d+=1"`,
	} {
		require.Regexp(t, text, string(drawn))
	}
}

// When a condition that a cluster checks (always, or eventually) fails, the report shows the name of the condition.
func TestChecksOfAClusterFailUnderTheirNames(t *testing.T) {
	need.Compiler(t)
	enterModule(t, "testdata/checks")
	code, out := testCommandLine(t, "test", ".", "--skip", "Race", "--seed", "1", "--seeds", "1", "--for", "20m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "1 of 1 tests repeat exactly; not compared: 2 failing")
	require.Regexp(t, `FAIL: \S+TestAlways: .*\nit answers\n +dial tcp .* connection refused\n`, out)
	require.Regexp(t, `FAIL: \S+TestEventually: .*\nit "ends"\n +not so within 1m0s: two\n +lines\n`, out)
}

// The key-value example is linearizable. The test then adds a bug, by which the store no longer breaks the tie between
// two writes with the same version, and the search must find it.
func TestChecksOfAHistoryFindAMistakeOfAStore(t *testing.T) {
	need.Full(t)
	enterModule(t, "../../examples/keyvalue")
	search := []string{"test", ".", "--seed", "1", "--seeds", "20", "--for", "20m", "--shrink", "0"}
	code, out := testCommandLine(t, search...)
	require.Zero(t, code, out)
	require.Contains(t, out, "1 of 1 tests repeat exactly")

	source, err := os.ReadFile("store.go")
	require.NoError(t, err)
	source = bytes.Replace(source, []byte("e.Value > than.Value"), []byte("false"), 1)
	require.NoError(t, os.WriteFile("store.go", source, 0o600))
	code, out = testCommandLine(t, search...)
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `the store is linearizable:?\s+no order of the \d+ operations .*\n`+
		` *read by client \d returned \d+; .* correct\n +\+[\d.]+s +to .* client \d  `, out)
}

// replay --explain reruns a failure from several of its steps. Reruns that begin before the goroutine's delay get other
// delays, so few of them fail.
func TestReplayExplainSaysWhenAFailureBecameLikely(t *testing.T) {
	need.Nightly(t)
	enterModule(t, "testdata/checks")
	code, out := testCommandLine(t, "test", ".", "--run", "Race", "--seed", "1", "--seeds", "100", "--for", "20m")
	require.Equal(t, exitcode.Failed, code, out)
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	code, out = testCommandLine(t, "replay", files[0], "--explain")
	t.Log(out)
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `when the failure became likely.*\n  \+2\.\d+s  step \d+, a/race.func1\S*: is delayed.*\n`+
		` +\d+ of 20 reruns fail from before it, 20 from after it`, out)
}

func TestChecksOfAClusterAreInTheTriageReport(t *testing.T) {
	need.Compiler(t)
	enterModule(t, "testdata/checks")
	code, out := testCommandLine(t, "test", ".", "--run", "Holds|Always", "--seed", "1", "--seeds", "1", "--for", "20m",
		"--shrink", "0", "--out", "out")
	require.Equal(t, exitcode.Failed, code, out)
	page, err := os.ReadFile("out/report.html")
	require.NoError(t, err)
	for _, row := range []string{
		`>held</span></td>\s+<td>time passes <small>cluster.Eventually, checks_test.go:\d+<`,
		`>failed</span></td>\s+<td>it answers <`,
		`>never reached</span></td>\s+<td>it &#34;ends&#34; <`,
	} {
		require.Regexp(t, row, string(page))
	}
}
