package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
)

// Assertions of both libraries fail tests that check nothing themselves, also on disks that are full or lose power.
func TestAssertionsOfProgramsAreJudged(t *testing.T) {
	if !*goTests {
		t.Skip("compiles the standard library; .ci/run power plays it")
	}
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
			`it fails when a goroutine is held back:`,
		`\n3 failures:\n`,
	} {
		require.Regexp(t, text, out)
	}
	require.NotContains(t, out, "sim/assert/assert.go", "a report is no point of the schedule")

	files, err := filepath.Glob("testdata/failures/*TestOurs*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "identical")
	require.Contains(t, out, "Always is false on node shop")
}
