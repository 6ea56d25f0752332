package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// searchIn changes to a copy of a module, and returns a function that searches it. That function requires the given
// exit code, and returns the output.
func searchIn(t *testing.T, module string) func(code int, flags ...string) string {
	t.Helper()
	need.Compiler(t)
	enterModule(t, module)
	return func(want int, flags ...string) string {
		t.Helper()
		args := []string{"test", "--seed", "1", "--seeds", "30", "--for", "20m", "--shrink", "0"}
		code, out := testCommandLine(t, append(args, flags...)...)
		require.Equal(t, want, code, out)
		return out
	}
}

// A suite is a test with several subtests and concurrent code, whose subtests are also searched alone. A subtest that
// cannot run does not keep the other subtests from being searched.
func TestBrokenSubtestDoesNotStopTheOthers(t *testing.T) {
	search := searchIn(t, "testdata/suites")
	out := search(exitcode.Failed, "--run", "Broken", "--json")
	require.Contains(t, out, `"test":"TestBroken","subtest":"TestBroken/counts_(a+b)","kind":"wrong result"`)
	require.Contains(t, out, `"test":"TestBroken/crashes","status":"could not run"`)
	require.Contains(t, out, `"subtest_coverage":{"searched":2,"hardly":0,"not":2,"skipped":1}`)

	file := regexp.MustCompile(`--replay ([^" ]+)`).FindStringSubmatch(out)[1]
	require.Contains(t, file, "/suites.TestBroken.counts_")
	accepted := "format: 1\naccepted:\n  " + filepath.Base(file) + ": harmless\n"
	require.NoError(t, os.WriteFile("testdata/failures/accepted.yaml", []byte(accepted), 0o600))
	out = search(exitcode.OK, "--run", "Broken", "--skip", "TestBroken/crashes")
	require.Contains(t, out, "accepted: harmless", "accepting a subtest's failure also accepts it in the suite")
}

func TestSubtestsThatInteractAreJudgedTogether(t *testing.T) {
	out := searchIn(t, "testdata/suites")(exitcode.Failed, "--run", "Steps|Parallel|Table")
	require.Equal(t, []string{"--- FAIL: example.com/suites.TestParallel:"},
		slices.Compact(regexp.MustCompile(`--- FAIL: \S+`).FindAllString(out, -1)), out)
	require.Contains(t, out, "it fails in the subtest TestParallel/")
	require.Contains(t, out, "searched 3 of 3 tests;")
	require.Contains(t, out, "in suites: searched 7 of 8 subtests;", "a table without goroutines is no suite")
	require.Contains(t, out, "1 of them, such as TestSteps/filled, cannot run alone")
	require.Contains(t, out, "not counted: example.com/suites.TestSteps/hit has failed alone")
}

// A race in goroutines that several subtests share is reported for the subtest that fails.
func TestRaceOfSharedGoroutinesIsConfirmedInTheSuite(t *testing.T) {
	out := searchIn(t, "testdata/suites")(exitcode.Failed, "--run", "Workers", "--seeds", "100")
	require.Contains(t, out, "--- FAIL: example.com/suites.TestWorkers/together:")
}

// Given the log of a CI run, --flaky searches past other failures until it finds the failure in that log.
func TestFlakyContinuesUntilTheFailureOfTheLog(t *testing.T) {
	search := flakySearchIn(t, "testdata/suites")
	out := search(exitcode.Failed, "--flaky", "TestTwoFlakes", "--seeds", "1000", "--parallel", "1")
	require.Regexp(t, `\n\d\d? runs? of 1 test`, out, "it stops at the failure")
	require.Contains(t, out, "TestTwoFlakes: found a failure: suites_test.go:92\n")

	log := "--- FAIL: TestTwoFlakes (0.05s)\n    suites_test.go:97: not done yet\nFAIL\texample.com/suites\t0.1s\n"
	require.NoError(t, os.WriteFile("ci.log", []byte(log), 0o600))
	out = search(exitcode.Failed, "--flaky", "ci.log", "--seeds", "60")
	require.Contains(t, out, "TestTwoFlakes: found the failure of the log: suites_test.go:97\n")
	require.NotContains(t, out, "--race")

	search(exitcode.NotStarted, "--flaky", "TestSteps/misspelled")
	search(exitcode.Usage, "--flaky", "TestSteps", "--run", "Steps")
}

func TestFlakyImitatesABusyMachine(t *testing.T) {
	need.Full(t)
	search := flakySearchIn(t, "testdata/suites")
	require.Contains(t, search(exitcode.Failed, "--flaky", "TestElapsed"), "too slow")
	require.Contains(t, search(exitcode.Failed, "--flaky", "TestUnlucky", "--seeds", "2000"), "unlucky")
	require.Contains(t, search(exitcode.Failed, "--flaky", "TestAlways"), "is not flaky")
	search(exitcode.OK, "--flaky", "TestLeaksSometimes")
	search(exitcode.Failed, "--flaky", "TestLeaksSometimes", "--leaks")

	out := search(exitcode.OK, "--flaky", "TestGenerousTimeout", "--seeds", "60")
	require.Contains(t, out, "not counted: with long delays it fails")
	line := regexp.MustCompile(`suites_test.go:\d+`).FindString(out)
	log := "--- FAIL: TestGenerousTimeout (1.00s)\n    " + line + ": timeout\n"
	require.NoError(t, os.WriteFile("ci.log", []byte(log), 0o600))
	require.Contains(t, search(exitcode.Failed, "--flaky", "ci.log", "--seeds", "60"), "found the failure of the log")
}

func TestFlakyExplainsAFailureThatIsFollowedByAHang(t *testing.T) {
	out := flakySearchIn(t, "testdata/suites")(exitcode.Failed,
		"--flaky", "TestHangsAfterItsFailure", "--shrink", "10m")
	require.Regexp(t, `(?s)wrong result.*when a goroutine is delayed.*fails? in the same way`, out)
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	file, err := explore.ReadFile(files[0])
	require.NoError(t, err)
	require.Less(t, file.Steps, uint64(10_000))
}

func TestFlakyTellsTheErrorsOfOneLineApart(t *testing.T) {
	need.Nightly(t)
	search := flakySearchIn(t, "testdata/suites")
	line := regexp.MustCompile(`suites_test.go:\d+`).FindString(search(exitcode.Failed, "--flaky", "TestTwoErrors"))
	find := func(message string) string {
		log := "--- FAIL: TestTwoErrors (1.00s)\n    " + line + ": " + message + "\n"
		require.NoError(t, os.WriteFile("ci.log", []byte(log), 0o600))
		return search(exitcode.Failed, "--flaky", "ci.log", "--seeds", "60")
	}
	require.Regexp(t, `(?s)--- FAIL.*far too late.*found the failure of the log`, find("far too late"))
	require.Regexp(t, `found another failure(?s).* with another message`, find("the price has expired"))
}

func TestSpecsOfGinkgoAreSubtests(t *testing.T) {
	need.Full(t)
	search := searchIn(t, "testdata/specs")
	t.Setenv("GOWORK", "off")
	out := search(exitcode.OK, "--skip", "TestShop/crashes|TestShop/counts")
	require.Contains(t, out, "in suites: searched 4 of 5 subtests;")
	require.Contains(t, out, "such as TestShop/Stock_sells, cannot run alone")

	out = search(exitcode.Failed, "--seeds", "60")
	require.Equal(t, []string{"--- FAIL: example.com/specs.TestShop/Cart_counts_(a_b):"},
		regexp.MustCompile(`--- FAIL: \S+`).FindAllString(out, -1), out)
	require.Contains(t, out, "not searched: example.com/specs.TestShop/Cart_crashes")
	file := regexp.MustCompile(`--replay (\S+)`).FindStringSubmatch(out)[1]
	require.Contains(t, search(exitcode.Failed, "--replay", file), "an update is lost")
	require.Contains(t, search(exitcode.NotStarted, "--run", "TestShop/misspelled"), "no subtest that matches")
}
