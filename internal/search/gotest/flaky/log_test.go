package flaky

import (
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/message"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
)

// logs has outputs of go test. test is the failed test, key is the key of a finding that must match the logged failure,
// and other is a key that must not match.
var logs = map[string]struct{ text, test, key, other string }{
	"check": {`--- FAIL: TestA (0.00s)
    --- FAIL: TestA/x_(1) (0.00s)
        a_test.go:9: got 1
`, "TestA/x_(1)", "a/a_test.go:9 called from a/a_test.go:20", "panic at a/a_test.go:9"},
	"verbose": {`=== RUN   TestB
=== CONT  TestA
=== NAME  TestB
    a_test.go:5: panic: only logged
=== NAME  TestA
    a_test.go:9: 
        	Error Trace:	/build/a/a_test.go:9
--- PASS: TestB (0.00s)
--- FAIL: TestA (0.00s)
`, "TestA", "a/a_test.go:9", "a/a_test.go:5"},
	"crash in a goroutine": {`panic: sync: negative WaitGroup counter

goroutine 7 [running]:
sync.(*WaitGroup).Add(0x0?, 0x0?)
	/opt/go/src/sync/waitgroup.go:64 +0xd8
example.com/a.work()
	/build/a/a.go:4 +0x25
created by example.com/a.TestA in goroutine 6
	/build/a/a_test.go:8 +0x1a
`, "TestA", "panic at a/a.go:4", "panic at a/a_test.go:8"},
	"panic with -trimpath": {`--- FAIL: TestA (0.00s)
panic: runtime error: integer divide by zero [recovered, repanicked]

goroutine 7 [running]:
testing.tRunner.func1.2({0x55, 0x6b})
	testing/testing.go:1974 +0x232
panic({0x55?, 0x6b?})
	runtime/panic.go:860 +0x13a
a.divide(...)
	a/a.go:4
a.TestA(0x1?)
	a/a_test.go:8 +0x1a
`, "TestA", "panic at a/a.go:4", "panic at a/a_test.go:8"},
	"concurrent map in a folder named src": {`fatal error: concurrent map writes

goroutine 7 [running]:
internal/runtime/maps.fatal({0x58?, 0x0?})
	/usr/local/go/src/runtime/panic.go:1181 +0x18
example.com/a/internal/m.set()
	/src/internal/m/m.go:4 +0x25
example.com/a.TestA.func1()
	/src/a_test.go:8 +0x1a
`, "TestA", "data race at internal/m/m.go:4", "data race at a_test.go:8"},
	"message with JSON": {`--- FAIL: TestA (0.00s)
    a_test.go:9: no event {"Action":"run","id":7}
`, "TestA", "a/a_test.go:9", "a/a_test.go:5"},
	"exit": {`=== RUN   TestPaused
=== PAUSE TestPaused
=== RUN   TestB
--- PASS: TestB (0.00s)
=== RUN   TestA
=== RUN   TestA/passes
2026/03/11 10:17:36 not ready
`, "TestA", "exit at a/a.go:4", "a/a.go:4"},
	"timeout": {`panic: test timed out after 10m0s
	running tests:
		TestA (10m0s)
		TestA/x (9m59s)

goroutine 5 [chan receive, 10 minutes]:
example.com/a.TestWaitsForItsTurn(0xc000003340?)
	/build/a/a_test.go:3 +0x25

goroutine 6 [chan receive, 9 minutes]:
example.com/a.TestA.func1(0xc000003340?)
	/build/a/a_test.go:8 +0x25
`, "TestA/x", "no end at a/a_test.go:8", "a/a_test.go:8"},
	"data race": {`==================
WARNING: DATA RACE
Read at 0x00c0000182b8 by goroutine 8:
  example.com/a.get()
      /build/a/a.go:4 +0x2e
  example.com/a.loop()
      /build/a/a.go:20 +0x2e

Previous write at 0x00c0000182b8 by goroutine 9:
  example.com/a.set()
      /build/a/a.go:7 +0x44
==================
--- FAIL: TestA (0.00s)
    testing.go:1617: race detected during execution of test
`, "TestA", "data race at a/a.go:7", "data race at a/a.go:20"},
}

// formats are the ways in which a CI system or a tool may store a line of output.
var formats = map[string]func(line string) string{
	"plain":  func(l string) string { return l + "\n" },
	"GitHub": func(l string) string { return "test (1.26)\tRun tests\t2026-03-11T10:17:36.1234567Z " + l + "\n" },
	"colors": func(l string) string {
		return "[10:17:36] " + strings.NewReplacer("FAIL", "\x1b[31mFAIL\x1b[0m", "\t", "  ").Replace(l) + "\x1b[0K\r\n"
	},
	"JSON": func(l string) string {
		event, _ := json.Marshal(map[string]string{"Action": "output", "Package": "example.com/a", "Output": l + "\n"})
		return "#12 3.456 " + string(event) + "\n" + `{"Action":"run","Package":"example.com/b","Test":"TestZ"}` + "\n"
	},
	"UTF-16": func(l string) string {
		data, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+l+"\r\n")))
		return string(data)
	},
}

// targetsIn returns the failures in a CI log that a search will try to reproduce.
func targetsIn(t *testing.T, text string) ([]Target, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ci.log")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return Targets(path)
}

func TestFailuresAreReadFromLogs(t *testing.T) {
	for kind, log := range logs {
		for name, format := range formats {
			t.Run(kind+"/"+name, func(t *testing.T) {
				var text strings.Builder
				for line := range strings.SplitSeq(log.text+"FAIL\nFAIL\texample.com/a\t0.01s\nFAIL", "\n") {
					text.WriteString(format(line))
				}
				targets, err := targetsIn(t, text.String()+text.String()) // The job has run twice.
				require.NoError(t, err)
				require.Len(t, targets, 1)
				require.Equal(t, "example.com/a."+log.test, targets[0].Package+"."+targets[0].Test)
				require.True(t, targets[0].matches(explain.Finding{Key: log.key}))
				require.False(t, targets[0].matches(explain.Finding{Key: log.other}))
			})
		}
	}
}

// A finding with the right key matches a logged failure only if its message matches too: same does, other does not.
func TestALoggedFailureMatchesOnlyASimilarMessage(t *testing.T) {
	const testify = "\n\tError Trace:\t/build/a_test.go:9\n\tError:\tReceived unexpected error:\n\t\t"
	failed := func(text string) string {
		return "--- FAIL: TestA (0.00s)\n    a_test.go:9: " +
			strings.ReplaceAll(text, "\n", "\n"+continuationIndent) + "\n"
	}
	const access = "data race\nRead at 0x1 by goroutine 8:\n  m.get()\n      /m/m.go:9 +0x1\n\n" +
		"Previous write at 0x1 by goroutine 7:\n  m.set()\n      /m/m.go:"
	for _, c := range []struct{ log, key, same, other string }{
		{failed("price 7 has expired"), "a_test.go:9", "price 12 has expired", "context deadline exceeded"},
		{failed(testify + "EOF"), "a_test.go:9", testify + "EOF", testify + "context canceled"},
		{logs["crash in a goroutine"].text, "panic at a.go:4", "panic: sync: negative WaitGroup counter", "panic: no"},
		{logs["exit"].text + "exit status 1\n", "exit at a.go:4", "exits\n2000/01/01 not ready", "exits\nno disk"},
		{logs["concurrent map in a folder named src"].text, "data race at m.go:9", access + "4", access + "5"},
	} {
		for name, format := range formats {
			var text strings.Builder
			for line := range strings.SplitSeq(c.log+"FAIL\texample.com/a\t0.01s", "\n") {
				text.WriteString(format(line))
			}
			targets, err := targetsIn(t, text.String())
			require.NoError(t, err)
			require.True(t, targets[0].matches(explain.Finding{Key: c.key, Message: c.same}), "%s: %s", name, c.log)
			require.False(t, targets[0].matches(explain.Finding{Key: c.key, Message: c.other}), "%s: %s", name, c.log)
		}
	}
}

func TestALineSplitOverJSONEventsIsJoined(t *testing.T) {
	var text strings.Builder
	for _, output := range []string{"    a_test.go:9: the price", " has expired\n", "--- FAIL: TestA (0.00s)\n"} {
		require.NoError(t, json.NewEncoder(&text).Encode(event{"output", "example.com/a", "TestA", output}))
	}
	require.Equal(t, message.Of("the price has expired"), parseLog(text.String())[0].logClues[0].gist)
}

func TestSummaryOfGotestsumIsRead(t *testing.T) {
	targets := parseLog("=== Failed\n=== FAIL: a TestA (re-run 1) (0.00s)\n    a_test.go:9: got 1\n\n" +
		"=== FAIL: b  (0.00s)\n    b_test.go:3: in TestMain\n\nDONE 2 tests")
	want := Target{Test: "TestA", fromLog: true,
		logClues: []clue{{file: "a_test.go", line: "9", gist: message.Of("got")}}}
	require.Equal(t, []Target{want}, targets)
}

func TestUselessLogsAreRefusedWithTheCause(t *testing.T) {
	var many strings.Builder
	for i := range maxTargets + 1 {
		many.WriteString("--- FAIL: Test" + strings.Repeat("A", i) + " (0.00s)\n")
	}
	for text, cause := range map[string]string{
		"":                                     "names no failed test",
		"FAIL\texample.com/a [build failed]\n": "names no failed test",
		"PK\x03\x04":                           "compressed",
		many.String():                          "more than 50",
	} {
		_, err := targetsIn(t, text)
		require.ErrorContains(t, err, cause)
	}
	_, err := Targets("Tests.log")
	require.ErrorContains(t, err, "neither a file nor the name of a test")
	_, err = readLog("huge.log", maxLog+1)
	require.ErrorContains(t, err, "larger than 256 MiB")
}

func TestLoggedFailuresOutsideOfTestsAreNotSearched(t *testing.T) {
	targets, err := targetsIn(t, "--- FAIL: TestA (0.00s)\n--- FAIL: FuzzB (0.00s)\n    --- FAIL: FuzzB/0 (0.00s)\n"+
		"FAIL\tex/a\t0.01s\nboom\nFAIL\tex/b\t0.01s\nok  \tex/c\t0.01s\n")
	require.NoError(t, err)
	require.Len(t, targets, 3)
	_, err = searchWith(t.Context(), search.Config{Out: &strings.Builder{}}, Options{}, targets[:2], nil)
	require.ErrorContains(t, err, "FuzzB was not searched")
	require.ErrorContains(t, err, "ex/b was not searched")
}
