//go:build unix

package loop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/gotest"
)

func TestOutputNamesTheFailureOfItsTest(t *testing.T) {
	module := t.TempDir()
	source := "t.Log(1)\nt.Fatal(err)\nexpect(t, 3)\n"
	require.NoError(t, os.WriteFile(filepath.Join(module, "a_test.go"), []byte(source), 0o600))
	test := Test{Name: "TestA", Package: gotest.Package{Module: module, Folder: module, Library: "/go/src"}}
	const (
		run, passed, failed = "=== RUN   TestA\n", "--- PASS: TestA (0.00s)\n", "--- FAIL: TestA (0.00s)\n"
		log, check, helper  = "    @/a_test.go:1: one\n", "    @/a_test.go:2: two\n", "    @/a_test.go:3: three\n"

		other = "=== RUN   TestAB\n"
		stack = "\n\ngoroutine 7 [select]:\na.work()\n\t@/a.go:5 +0x1\ncreated by a.TestA in goroutine 6\n"
		race  = "WARNING: DATA RACE\nWrite at 0x1:\n  a.work()\n      @/a.go:6 +0x1\n==================\n"
		raced = "=== NAME  TestA\n    /go/src/testing/testing.go:9: race detected during execution of test\n"
	)
	for name, c := range map[string]struct {
		wholePackage bool
		output, key  string
		passed       int
	}{
		"check":          {false, run + passed + run + log + helper + check + log + failed, "a_test.go:2", 1},
		"helper":         {false, run + helper + log + failed, "a_test.go:3", 0},
		"no message":     {false, run + log + failed, "the test fails", 0},
		"crash":          {false, run + helper + "panic: no" + stack, "panic at a.go:5", 0},
		"printed panic":  {false, run + "panic: no" + stack + check + failed + "FAIL\n", "a_test.go:2", 0},
		"timeout":        {false, run + "panic: test timed out after 1s" + stack, "no end at a.go:5", 0},
		"check and hang": {false, run + check + "panic: test timed out after 1s" + stack, "a_test.go:2", 0},
		"exit":           {false, run + "no disk\n", "exit", 0},
		"between rounds": {false, run + passed + race + run + passed, "data race at a.go:6", 0},

		"other fails":   {true, run + passed + other + check + "--- FAIL: TestAB (0.00s)\n", "", 1},
		"other crashes": {true, run + other + "panic: no" + strings.Replace(stack, "TestA", "TestAB", 1), "", 0},
		"own crash":     {true, run + other + "panic: no" + stack, "panic at a.go:5", 0},
		"own message":   {true, run + other + check + "=== NAME  TestA\n" + helper + failed, "a_test.go:3", 0},
		"parallel race": {true, run + other + race + raced + failed, "data race at a.go:6", 0},
	} {
		e, key := test.read(Mode{WholePackage: c.wholePackage}, strings.ReplaceAll(c.output, "@", module), false), ""
		if e.Failure != nil {
			key = e.Failure.Key
		}
		require.Equal(t, c.key, key, name)
		require.Equal(t, c.passed, e.Passed, name)
	}
}
