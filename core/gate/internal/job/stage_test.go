package job

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
)

// nextStates lists the states that may follow each state of a job, independently of the function allowed.
var nextStates = map[protocol.JobState]string{
	protocol.JobUnknown:     "",
	protocol.JobSubmitted:   "QUEUED DISPATCHING FAILED CANCELLED TIMEOUT",
	protocol.JobQueued:      "DISPATCHING FAILED CANCELLED TIMEOUT",
	protocol.JobDispatching: "QUEUED RUNNING FAILED CANCELLED TIMEOUT",
	protocol.JobRunning:     "COMPLETING COMPLETED FAILED CANCELLED TIMEOUT PARTIAL",
	protocol.JobCompleting:  "COMPLETED FAILED CANCELLED TIMEOUT PARTIAL",
	protocol.JobCompleted:   "",
	protocol.JobFailed:      "",
	protocol.JobCancelled:   "",
	protocol.JobTimeout:     "",
	protocol.JobPartial:     "",
}

func TestOnlyListedTransitionsAreAllowedAndNoneFromATerminalState(t *testing.T) {
	states := protocol.JobPartial + 2 // includes an unknown state
	for from := range states {
		for to := range states {
			want := slices.Contains(strings.Fields(nextStates[from]), to.String())
			require.Equal(t, want, allowed(from, to), "%v -> %v", from, to)
			if from.Terminal() {
				require.False(t, allowed(from, to), "%v is a terminal state", from)
			}
		}
	}
}

func TestEveryUnfinishedJobCanFailTimeOutOrBeCancelled(t *testing.T) {
	for from := protocol.JobSubmitted; from < protocol.JobCompleted; from++ {
		for _, end := range []protocol.JobState{protocol.JobFailed, protocol.JobCancelled,
			protocol.JobTimeout} {
			require.True(t, allowed(from, end), "%v -> %v", from, end)
		}
	}
}
