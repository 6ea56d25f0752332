package overlay_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A delay of the kind overlay.Deadline lasts until a timer fires that concerns the delayed goroutine. Each key is the
// end of the name of a test in testdata/programs/deadlines_test.go.
func TestDelayLastsUntilATimerOfItsGoroutine(t *testing.T) {
	run := buildPrograms(t)
	run.Describe = true // fills in Result.Events
	for test, want := range map[string]struct {
		takes  string        // how long the test's function timedStep takes with the delay
		length time.Duration // the length that the run reports for the delay; 0: the delay does not take place
	}{
		"OfOwnTimer": {"2s", 2 * time.Second}, "OfParent": {"2s", 2 * time.Second},
		"OfContext": {"2s", 2 * time.Second}, "OfNoTimer": {"0s", 0},
		"ThatIsStopped": {"1s", time.Minute}, "AfterTheTest": {"1s", time.Minute},
	} {
		run.Test, run.Delays = "^TestDeadline"+test+"$", nil
		undelayed, err := run.Start(t.Context())
		require.NoError(t, err)
		at := slices.IndexFunc(undelayed.Events, func(e overlay.Taken) bool {
			return len(e.Stack) > 1 && strings.HasSuffix(e.Stack[1].Function, ".timedStep")
		})
		require.GreaterOrEqual(t, at, 0, test)
		run.Delays = []overlay.Delay{undelayed.Events[at].Delay}
		run.Delays[0].Kind = overlay.Deadline
		delayed, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, delayed.Passed, "%s", delayed.Output)
		require.Contains(t, string(delayed.Output), "the step takes "+want.takes, test)
		require.Zero(t, delayed.Left, test) // no goroutine has leaked
		var length time.Duration
		for _, taken := range delayed.Delays {
			length += taken.Length
		}
		require.Equal(t, want.length, length.Round(10*time.Millisecond), test)
	}
}

func TestSeedDrawsOneDelayUntilATimer(t *testing.T) {
	run := buildPrograms(t)
	run.Test, run.DelaySeed, run.Strategy = "^TestDeadlineOfOwnTimer$", 1, overlay.Strategy{Deadline: 1}
	drawn, err := run.Start(t.Context())
	require.NoError(t, err)
	require.Len(t, drawn.Delays, 1)
	require.Equal(t, overlay.Deadline, drawn.Delays[0].Kind)

	run.DelaySeed, run.Delays = 0, []overlay.Delay{drawn.Delays[0].Delay}
	replayed, err := run.Start(t.Context())
	require.NoError(t, err)
	require.Equal(t, drawn.Hash, replayed.Hash)
	require.Equal(t, drawn.Delays, replayed.Delays)
}
