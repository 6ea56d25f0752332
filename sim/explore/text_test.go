package explore_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestResultsAreShownInWords(t *testing.T) {
	for want, value := range map[string]fmt.Stringer{
		"linearizable": explore.Linearizable, "not linearizable": explore.NotLinearizable, "unknown": explore.Undecided,

		`"h" was not judged in time in 1 run, such as seed 7`:  explore.Unjudged{Name: "h", Runs: 1, Seed: 7},
		`"h" was not judged in time in 2 runs, such as seed 7`: explore.Unjudged{Name: "h", Runs: 2, Seed: 7},
	} {
		require.Equal(t, want, value.String())
	}
}

// The summary of a replay says "gone" only if the run has used all choices of the failure file: none was left unasked
// or was out of range.
func TestAFailureIsGoneOnlyIfTheReplayFollowedItsFile(t *testing.T) {
	const cannotTell = "cannot tell: the file is of an earlier version, or no longer fits the code"
	keys := []string{"fault disk 1"}
	for _, c := range []struct {
		answer explore.Answer
		want   string
	}{
		{explore.Answer{Verdict: explore.Gone}, "gone"},
		{explore.Answer{Verdict: explore.Gone, NeverAsked: keys}, cannotTell},
		{explore.Answer{Verdict: explore.Gone, OutOfRange: keys}, cannotTell},
		{explore.Answer{Verdict: explore.SameFailure, NeverAsked: keys}, "same failure, other trace"},
	} {
		require.Equal(t, c.want, c.answer.Summary())
	}
}
