package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestReportsLeadToTheRacingLines(t *testing.T) {
	need.Compiler(t)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/reports")))
	t.Chdir(module)
	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "60", "--for", "20m")
	require.Equal(t, exitcode.Failed, code, out)
	// A busy machine may disturb some plain runs, but not all.
	const confirmed = `plain go test, with .*: (all|\d+) of \d+ runs fail in the same way`
	for claim, pattern := range map[string]string{
		"the race after 20,000 operations is shown": `queue.go:\d+ +close\(q.Items\) .*OVERTAKES\)\n`,
		"a delay in the product makes it a crash":   `TestLookupCrashes: crash, (.*\n){5} +the line is in the product`,
		"one delay has one report": confirmed + `\nreplay: .*\nthe same delay .*\n` +
			`  --- FAIL: \S+TestLookupFailsSilently`,
		"a failure without a message is confirmed": confirmed + `\n  replay: .*TestLookupFailsSilently`,
		"a leak is confirmed":                      confirmed + `\nreplay: .*TestLeaks`,
		"the chosen case is shown":                 `case <-time.After.*woken by a timer`,
		"a wait that never ends is shown":          `result <- 1  \(STILL WAITS`,
		"a failure without a delay has its race": `it passes when a goroutine is delayed:\n` +
			`.* before .*done.Load(?s:.*)done.Store\(true\)  \(OVERTAKES\)`,
	} {
		require.Regexp(t, pattern, out, claim)
	}
}
