package overlay_test

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A bubble is the isolated set of goroutines, with a fake clock, that testing/synctest creates.
func TestBubblesAndParallelSubtestsPassUnderAnyDelays(t *testing.T) {
	run := buildPrograms(t)
	// One in 4 points has a delay, and one in 8 goroutines has a scheduling priority (a rank).
	run.Test, run.Strategy = "^Test(Bubble|ParallelBubbles|ParallelSubtests)$", overlay.Strategy{Every: 4, Ranked: 8}
	for seed := range uint64(100) {
		run.DelaySeed = seed
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && result.Passed, "seed %d: %s", seed, result.Output)
	}
	// FirstModel and SecondModel select the earlier versions of the simulation with which stored failures are replayed.
	// In the first, parallel subtests do not run in parallel.
	run.SecondModel = true
	for seed := range uint64(20) {
		run.DelaySeed = seed
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && result.Passed, "second model, seed %d: %s", seed, result.Output)
	}
	run.Test, run.FirstModel = "^TestParallelSubtests$", true
	result, err := run.Start(t.Context())
	require.NoError(t, err)
	require.Contains(t, string(result.Output), "runs before its parent has returned")
}

// bubbleRules has tests of testdata/programs/machine, and what each prints with plain Go.
var bubbleRules = map[string]string{
	"TestStackNamesBubble":             "observed: running | running, synctest bubble 1 | running\n",
	"TestStackNamesDurableWaits":       "observed: true true\n",
	"TestDeadlockBesideOutsideTicker":  "panic: deadlock: all goroutines in bubble are blocked",
	"TestDeadlockIsRecovered":          "observed: deadlock: main bubble goroutine has exited",
	"TestTimeStopsWithRoot":            "panic: deadlock: main bubble goroutine has exited",
	"TestNestedBubble":                 "panic: synctest.Run called from within a synctest bubble",
	"TestWaitOutside":                  "panic: goroutine is not in a bubble",
	"TestWaitIgnoresOutsideGoroutines": "observed: 2000-01-01 01:00:00 +0000 UTC\n",
	"TestOutsideClockIsSeparate":       "observed: <nil> true\n",
	"TestOutsideWaitsStopTime":         "observed: <nil> 2000-01-01 00:00:00 +0000 UTC\n",
	"TestSocketDeadlineInBubble":       "observed: true 2000-01-01 00:00:00 +0000 UTC\n",
	"TestPipeDeadlineInBubble":         "observed: true 2000-01-01 01:00:00 +0000 UTC\n",
	"TestOutsideTimerInBubble":         "observed: soon true\n",
	"TestBubblesRunTogether":           "observed: 1 2\n",
	"TestCoroutineInBubble":            "observed: 1 true\n",
	"TestCleanupRunsOutside":           "observed: running\n",
	"TestChannelOutside":               "fatal error: send on synctest channel from outside bubble",
	"TestTimerOutside":                 "fatal error: stop of synctest timer from outside bubble",
	"TestWaitGroupOutside":             "fatal error: sync: WaitGroup.Add called from inside and outside",
	"TestCondOutside":                  "fatal error: semaphore wake of synctest goroutine from outside bubble",
}

func TestBubblesHaveTheRulesOfPlainGo(t *testing.T) {
	run := buildPackage(t, "./machine")
	run.Strategy, run.MaxSteps = overlay.Strategy{Every: 4, Ranked: 8}, 1e6
	for test, want := range bubbleRules {
		t.Run(test, func(t *testing.T) {
			run.Test = "^" + test + "$"
			plain, failure := exec.CommandContext(t.Context(), run.Binary, "-test.run", run.Test).CombinedOutput()
			require.Contains(t, string(plain), want, "as ordinary Go, without the seeded scheduler")
			for seed := range uint64(10) {
				run.DelaySeed = seed
				result, err := run.Start(t.Context())
				require.NoError(t, err)
				require.Contains(t, string(result.Output), want, "seed %d", seed)
				require.Equal(t, failure == nil, result.Passed, "seed %d: %s", seed, result.Output)
			}
		})
	}
}
