package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestReportsLeadToTheRacingLines(t *testing.T) {
	need.Nightly(t)
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/reports")))
	t.Chdir(module)
	search := []string{"test", ".", "--seed", "1", "--seeds", "60", "--for", "20m"}
	code, out := runCommandLine(t, append(search, "--out", "out")...)
	require.Equal(t, exitcode.Failed, code, out)
	// A busy machine may disturb some runs of plain go test, but not all.
	const confirmed = `plain go test, with .*: (all|\d+) of \d+ runs fail in the same way`
	for claim, pattern := range map[string]string{
		"the race after 20,000 operations is shown": `queue.go:\d+ +close\(q.Items\) .*OVERTAKES\)\n`,
		"a delay in the product makes it a crash":   `TestLookupCrashes: crash, `,
		"one cause has one block": confirmed +
			`\nreplay: .*\nprobably the same cause:\n  --- FAIL: \S+TestLookupFailsSilently.*\n +queue.*\n\n`,
		"a leak is confirmed":             confirmed + `\nreplay: .*TestLeaks`,
		"the chosen case is shown":        `case <-time.After.*woken by a timer`,
		"a wait that never ends is shown": `result <- 1  \(STILL WAITS`,
		"a failure without a delay has its race": `it passes when test is delayed before queue_test.go:66, ` +
			`so that test.func1 reaches queue_test.go:64 first\n`,
		"failures are counted": `\n5 failures\n`,
		"accept is named":      `: windtunnel accept --all --reason TEXT\n$`,
	} {
		assert.Regexp(t, pattern, out, claim)
	}
	assert.NotContains(t, out, "likely a bug")
	assert.NotRegexp(t, `stack:|the order in which it passes|not tried: --`, out)
	for block := range strings.SplitSeq(out, "\n\n") {
		assert.LessOrEqual(t, strings.Count(block, "\n"), 25, block)
	}
	for line := range strings.Lines(out) {
		assert.LessOrEqual(t, utf8.RuneCountInString(line), 121, line)
	}

	file := regexp.MustCompile(`--replay (\S+TestLookupCrashes\S+)`).FindStringSubmatch(out)[1]
	for _, path := range []string{strings.TrimSuffix(file, ".json") + ".html", filepath.Join("out", "report.html")} {
		page, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Contains(t, string(page), `<th>TestLookupCrashes.func1</th><th>TestLookupCrashes</th>`, path)
		assert.Contains(t, string(page), "[running]:", "the stack of "+path)
		assert.NotContains(t, string(page), "Over the nights", path)
	}

	_, out = runCommandLine(t, "test", "-v", "--replay", file)
	assert.Regexp(t, `(?s)the line is in the product.*the order in which it passes:.*\nstack:\n`, out)

	_, out = runCommandLine(t, "test", "--json", "--replay", file)
	var failure struct {
		Steps    []struct{ Goroutine, Mark, Text string }
		Passing  []struct{ Line int } `json:"passing_steps"`
		LikelyIn string               `json:"likely_in"`
		Stack    string
	}
	require.NoError(t, json.Unmarshal([]byte(strings.Split(out, "\n")[1]), &failure), out)
	assert.Contains(t, failure.Steps, struct{ Goroutine, Mark, Text string }{
		"TestLookupCrashes.func1", "delayed", "r.mu.Lock()",
	})
	assert.Empty(t, failure.LikelyIn)
	for _, part := range []any{failure.Passing, failure.Stack} {
		assert.NotEmpty(t, part, out)
	}

	code, out = runCommandLine(t, "accept", "--all", "--reason", "planted")
	require.Equal(t, exitcode.OK, code, out)
	code, out = runCommandLine(t, search...)
	require.Equal(t, exitcode.OK, code, out)
	assert.True(t, strings.HasSuffix(out, "\nnothing new has failed; 5 accepted\n"), out)
}
