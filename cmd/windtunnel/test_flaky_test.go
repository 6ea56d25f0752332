package main

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

func TestFlakyDelaysAtTheClockAndCollectsGarbage(t *testing.T) {
	search := searchIn(t, "testdata/flakes")
	search(exitcode.OK, "--run", "TwoReadings|WeakCache", "--long-delays")
	for test, want := range map[string]string{
		"TestTwoReadings": `before busy_test.go:14 `,
		"TestWeakCache":   `garbage is collected during a delay(?s).*runtime.GC\(\) there: .*fails? in the same way`,
	} {
		out := search(exitcode.Failed, "--flaky", test, "--seeds", "100", "--shrink", "10m")
		require.Regexp(t, want, out)
		require.NotContains(t, out, "out of time")
		file := regexp.MustCompile(`--replay (\S+)`).FindStringSubmatch(out)[1]
		require.Contains(t, search(exitcode.Failed, "--replay", file), "identical")
	}
	search(exitcode.OK, "--flaky", "TestWithoutCollector", "--seeds", "100")
}

func TestReportSaysThatShrinkingHasRunOutOfTime(t *testing.T) {
	out := searchIn(t, "testdata/flakes")(exitcode.Failed, "--run", "ManyLost", "--shrink", "3ns")
	require.Contains(t, out, "shrinking has run out of time")
}
