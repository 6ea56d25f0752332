package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// --flaky finds failures that need a delay between two readings of the clock, or a garbage collection during a delay.
func TestFlakyDelaysAtTheClockAndCollectsGarbage(t *testing.T) {
	need.Full(t)
	search := searchIn(t, "testdata/flakes")
	search(exitcode.OK, "--run", "TwoReadings|WeakCache", "--long-delays")
	for test, want := range map[string]string{
		"TestTwoReadings": `before busy_test.go:14 `,
		"TestWeakCache":   `garbage is collected during a delay(?s).*runtime.GC\(\) there: .*fails? in the same way`,
	} {
		out := search(exitcode.Failed, "--flaky", test, "--no-loop", "--seeds", "100", "--shrink", "10m")
		require.Regexp(t, want, out)
		require.NotContains(t, out, "out of time")
		file := regexp.MustCompile(`--replay (\S+)`).FindStringSubmatch(out)[1]
		require.Contains(t, search(exitcode.Failed, "--replay", file), "identical")
	}
	search(exitcode.OK, "--flaky", "TestWithoutCollector", "--no-loop", "--seeds", "50")
}

func TestReportSaysThatShrinkingHasRunOutOfTime(t *testing.T) {
	out := searchIn(t, "testdata/flakes")(exitcode.Failed, "--run", "ManyLost", "--shrink", "3ns")
	require.Contains(t, out, "shrinking has run out of time")
}

// --flaky first repeats plain go test in a loop, and then searches for the failure of that loop in the simulation.
func TestFlakySearchesForTheFailureThatItsPlainLoopHasSeen(t *testing.T) {
	need.Full(t)
	need.CC(t)
	out := searchIn(t, "testdata/flakes")(exitcode.Failed, "--flaky", "TestDataRace", "--race")
	require.Regexp(t, `(?s)go test -race has failed.*Previous.*short delays.*the loop has had it.*\nreplay: `, out)
	require.Equal(t, 1, strings.Count(out, "--- FAIL"), out)
	require.Contains(t, out, "TestDataRace: found a failure: data race at loop_test.go:")
}

// --flaky also runs plain go test in a loop. It reports if a failure needs other tests, or a repetition in one process.
func TestFlakyLoopNamesWhatAFailureNeeds(t *testing.T) {
	need.Nightly(t)
	search := searchIn(t, "testdata/flakes")
	out := search(exitcode.OK, "--flaky", "TestRegisters", "--seeds", "10")
	require.Regexp(t, `no failures(?s).*not counted: .* in round 2 of each process`, out)
	require.Contains(t, out, "another test has failed first, at busy_test.go:")
	out = search(exitcode.Failed, "--flaky", "TestAfterAnother", "--seeds", "50")
	require.Regexp(t, `(?s)beside the other tests of its package has failed.*of: go test \S+ (-race )?-count=1\n`, out)
}

// flakySearchIn is like searchIn for --flaky, but turns off the loop of plain go test runs, whose failures depend on
// the load of the machine.
func flakySearchIn(t *testing.T, module string) func(code int, flags ...string) string {
	t.Helper()
	search := searchIn(t, module)
	return func(code int, flags ...string) string {
		t.Helper()
		return search(code, append(flags, "--no-loop")...)
	}
}
