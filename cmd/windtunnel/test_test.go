package main

import (
	"bytes"
	"flag"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

var goTests = flag.Bool("gotests", false, "play `windtunnel test`, which compiles the standard library first")

// An ordinary module with a cache that loads a value twice if two goroutines ask for it at the same time.
func TestARaceInAnOrdinaryTestIsFoundReplayedAndConfirmed(t *testing.T) {
	if !*goTests {
		t.Skip("compiles the standard library; .ci/run gotests plays it")
	}
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/gotest")))
	t.Chdir(module)

	code, out := testCommandLine(t, "test", "./...", "--seed", "1", "--seeds", "200", "--for", "2m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "3 of 3 tests repeat exactly")
	require.Contains(t, out, "searched 3 of 3 tests; 0 hardly")
	runs, err := strconv.Atoi(regexp.MustCompile(`\n(\d+) runs of 3 tests`).FindStringSubmatch(out)[1])
	require.NoError(t, err)
	require.LessOrEqual(t, runs, 2*200+1, "one test has a single schedule")
	require.Contains(t, out, "counter.TestLeavesAGoroutine.func1 at cache_test.go:33, by TestLeavesAGoroutine\n")
	require.Contains(t, out, "--- FAIL: example.com/counter.TestLoadsOnce: wrong result, in ")
	require.Contains(t, out, "loaded 2 times, want 1")
	require.Regexp(t, `\n  TestLoadsOnce.func2\S* +(after|before) cache(_test)?\.go:\d+ `, out)
	require.Regexp(t, `plain go test, with a sleep of 20ms at cache(_test)?\.go:\d+: .* runs fail in the same way`, out)
	require.NotContains(t, out, "FAIL: example.com/counter.TestSlowLoad")

	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Regexp(t, "replay: windtunnel test --replay "+regexp.QuoteMeta(files[0]), out)
	code, out = testCommandLine(t, "test", "--replay", files[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "loaded 2 times, want 1")

	code, out = testCommandLine(t, "replay", files[0], "--break", "Lock at cache.go")
	require.Equal(t, exitcode.Held, code, out)
	require.Regexp(t, `\nTestLoadsOnce.func2: sync\.\(\*Mutex\)\.Lock at cache\.go:\d+, at step \d+\n`, out)
	code, out = testCommandLine(t, "replay", files[0], "--explain")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "the run passes without this choice: ")

	requireDebugged(t, files[0])

	code, out = testCommandLine(t, "test", "-run", "TestLoadsOnce", "--seeds", "1")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "--- FAIL: example.com/counter.TestLoadsOnce: wrong result, in the replay of its file")
}

// requireDebugged replays a failure with a program in the place of the debugger, which runs the test.
func requireDebugged(t *testing.T, file string) {
	t.Helper()
	folder := t.TempDir()
	t.Setenv("PATH", folder+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("SEEN", filepath.Join(folder, "seen"))
	debugger := "#!/bin/sh\n" + `test "$1 $3 $4" = "exec --headless --" || exit
binary=$2
shift 4
exec "$binary" "$@" >"$SEEN"` + "\n"
	require.NoError(t, os.WriteFile(filepath.Join(folder, "dlv"), []byte(debugger), 0o700))
	code, out := testCommandLine(t, "test", "--replay", file, "--debug", "--", "--headless")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `\nto stop where it is held back: break cache\.go:\d+, then continue\n`, out)
	seen, err := os.ReadFile(filepath.Join(folder, "seen"))
	require.NoError(t, err)
	require.Contains(t, string(seen), "loaded 2 times, want 1")
}

// testCommandLine runs a command line and returns its exit code and output.
func testCommandLine(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	var b bytes.Buffer
	c := &console{ctx: t.Context(), stopNow: t.Context(), interrupt: func() {}, out: &b, err: io.Discard, data: &b}
	code = execute(c, args)
	return code, b.String()
}

func TestFlagsOfGoTestAreUnderstood(t *testing.T) {
	require.Equal(t, []string{"test", "./...", "--run", "TestX", "--tags=a", "-h", "--race"},
		goTestFlags([]string{"test", "./...", "-run", "TestX", "-tags=a", "-h", "--race"}))
	require.Equal(t, []string{"run", "-run"}, goTestFlags([]string{"run", "-run"}))
}

func TestNewFailureIsPrintedWithTheCommandThatRepeatsIt(t *testing.T) {
	var problems bytes.Buffer
	s := &testSearch{goTestCommand: &goTestCommand{Race: true}, c: &console{err: &problems}}
	s.tests = map[string]gotest.Test{
		"example.com/a.TestX/sub": {Package: gotest.Package{Path: "example.com/a"}, Name: "TestX/sub"},
	}
	s.notice("example.com/a.TestX/sub", explore.Found{Seed: 7, Outcome: explore.Outcome{Failure: &explore.Failure{
		Key: "a_test.go:9", Message: "\nloaded 2 times\x1b[1m\nmore",
	}}}, 90*time.Second)
	require.Equal(t, "new failure after 1m30s: example.com/a.TestX/sub: a_test.go:9\n  loaded 2 times\ufffd[1m\n"+
		"  repeat it: windtunnel test example.com/a --run '^TestX$/sub' --seed 7 --seeds 1 --race\n", problems.String())
}

func TestFailuresOfSubtestsNameTheirPackage(t *testing.T) {
	for scenario, want := range map[string][2]string{
		"example.com/a.v2/b.TestX":     {"example.com/a.v2/b", "TestX"},
		"example.com/b.TestX/sub/more": {"example.com/b", "TestX/sub/more"},
		"counter.TestX":                {"counter", "TestX"},
	} {
		path, name, ok := testOf(scenario)
		require.True(t, ok, scenario)
		require.Equal(t, want, [2]string{path, name})
	}
	_, _, ok := testOf("registration-storm")
	require.False(t, ok)
}

func TestFlagsOfASearchApplyToItsReplays(t *testing.T) {
	command := goTestCommand{Short: true, Outside: true, Race: true, Tags: "a b"}
	test := command.test(gotest.Package{}, "TestX")
	require.Equal(t, []string{"-test.short"}, test.Args)
	require.True(t, test.Outside)
	require.Equal(t, "windtunnel test --replay 'my queue.json' --tags='a b' --race --short --outside",
		command.replayCommand("my queue.json"))
}

// A CI job shows its reports, not its output.
func TestReportsAreWrittenAlsoIfNothingCanBeSearched(t *testing.T) {
	t.Chdir(t.TempDir()) // without a module
	code, out := testCommandLine(t, "test", "--junit", "report.xml", "--summary", "report.md")
	require.Equal(t, exitcode.NotStarted, code, out)
	for _, name := range []string{"report.xml", "report.md"} {
		report, err := os.ReadFile(name)
		require.NoError(t, err)
		require.Contains(t, string(report), "he search is incomplete")
	}
}

func TestSearchWithoutResultsIsNoSuccess(t *testing.T) {
	var problems bytes.Buffer
	c := &console{ctx: t.Context(), out: io.Discard, err: &problems}
	test := gotest.Test{Package: gotest.Package{Path: "example.com/a", Binary: "/does/not/exist"}, Name: "TestX"}
	s := &testSearch{goTestCommand: &goTestCommand{Seeds: 1, For: time.Minute}, c: c, base: 1}
	s.tests = map[string]gotest.Test{"example.com/a.TestX": test}
	require.NoError(t, s.search([]gotest.Searched{{Test: test}}, nil))
	require.True(t, s.result.Failed())
	require.Contains(t, problems.String(), "example.com/a.TestX: there are runs without a result: fork/exec /does/not")
}

func TestGoroutinesThatAreAlwaysLeftAreNamed(t *testing.T) {
	const place = "queue.(*Queue).run at queue.go:12"
	for _, leaks := range []bool{false, true} {
		var out bytes.Buffer
		s := &testSearch{
			goTestCommand: &goTestCommand{Leaks: leaks}, c: &console{ctx: t.Context(), out: &out},
			tests: map[string]gotest.Test{}, examined: map[string]gotest.Examined{},
		}
		var all []gotest.Test
		for _, name := range []string{"TestA", "TestB", "TestC"} {
			all = append(all, gotest.Test{Package: gotest.Package{Path: "example.com/a"}, Name: name})
		}
		s.searchable(all, []*gotest.Examined{{Left: []string{place}}, {Left: []string{place}}, {EndsAll: true}})
		said := strings.Contains(out.String(), "\n  example.com/a: "+place+", by TestA and 1 more test\n")
		require.Equal(t, !leaks, said, out.String())
		require.Equal(t, leaks, s.tests["example.com/a.TestA"].EndsAll, "a leak is a failure then")
	}
}

// A failure that was found by -run TestX/sub is still there when all tests are searched.
func TestKeptFailuresOfSubtestsBelongToTheirTest(t *testing.T) {
	a := gotest.Package{Path: "example.com/a"}
	all := []gotest.Test{{Package: a, Name: "TestX"}, {Package: a, Name: "TestY/one"}}
	for kept, want := range map[string]string{
		"example.com/a.TestX": "example.com/a.TestX", "example.com/a.TestX/sub": "example.com/a.TestX",
		"example.com/a.TestY/one": "example.com/a.TestY/one", "example.com/a.TestY/two": "",
		"example.com/a.TestXY/sub": "", "example.com/b.TestX/sub": "", "registration-storm": "",
	} {
		test, scenario, ok := testOfKept(all, kept)
		require.Equal(t, want, scenario, kept)
		require.Equal(t, want != "", ok, kept)
		if ok {
			require.Equal(t, kept, "example.com/a."+test.Name, "its subtests are those of the file")
		}
	}
}

func TestFailuresAtOnePlaceOfTheProgramAreOne(t *testing.T) {
	a := gotest.Package{Path: "example.com/a"}
	s := &testSearch{goTestCommand: &goTestCommand{}, c: &console{ctx: t.Context()}, tests: map[string]gotest.Test{}}
	var reports []explore.Report
	for _, name := range []string{"TestA", "TestB", "TestC"} {
		s.tests["example.com/a."+name] = gotest.Test{Package: a, Name: name}
		report := explore.Report{Scenario: "example.com/a." + name, Runs: 10}
		for _, key := range []string{
			"no end at a_test.go:5", "a_test.go:" + name, "panic at a.go:7", "panic at a_test.go:3",
		} {
			report.Found = append(report.Found, explore.Found{Times: 1, Outcome: explore.Outcome{
				Failure: &explore.Failure{Key: key},
			}})
		}
		reports = append(reports, report)
	}
	known := map[string][]knownFailure{"example.com/a.TestC": {{cause: &explore.Failure{Key: "a_test.go:TestC"}}}}
	all := s.distinct(reports, known)
	require.Len(t, all, 1+3+2+3)
	require.Equal(t, "no end at a_test.go:5", all[8].Outcome.Failure.Key, "its runs take long")
	require.Equal(t, "panic at a.go:7", all[0].Outcome.Failure.Key, "a crash of the program comes first")
	require.Equal(t, []string{"TestB", "TestC"}, all[0].also)
	require.Equal(t, 10, known["example.com/a.TestC"][0].finding.Runs)
}
