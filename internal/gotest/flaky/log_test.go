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

	"github.com/windtunnel/windtunnel/internal/gotest/explain"
)

// logs has outputs of go test, each with its failed test, the key of that failure, and another key.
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

// formats are the ways in which a line is saved.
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

func TestSummaryOfGotestsumIsRead(t *testing.T) {
	targets := parseLog("=== Failed\n=== FAIL: a TestA (re-run 1) (0.00s)\n    a_test.go:9: got 1\n\nDONE 2 tests")
	want := Target{Test: "TestA", logged: true, clues: []clue{{"", "a_test.go", "9", "got 1"}}}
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
