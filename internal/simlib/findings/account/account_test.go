package account

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// An account passes only if a run has passed, none has failed, the end of every started run was counted, and no run was
// set aside for a reason that may hide a failure.
func TestOnlyABalancedAccountWithoutDoubtsPasses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var sum Account
		had := map[Reason]bool{}
		for _, end := range rapid.SliceOf(rapid.SampledFrom([]Reason{
			"pass", "pass", "fail", "lost", Skipped, Reason(LongDelay), TimedOut, "a new reason",
		})).Draw(t, "ends") {
			one := Account{Started: 1}
			had[end] = true
			switch end {
			case "pass":
				one.Passed++
			case "fail":
				one.Failed++
			case "lost":
			default:
				one.SetAside(end, 1)
			}
			before, text := sum, fmt.Sprint(sum)
			sum = sum.Plus(one)
			require.Equal(t, text, fmt.Sprint(before), "a copy is independent")
		}
		got, cause := sum.Verdict()
		require.Equal(t, had["lost"], sum.Missing() != 0)
		require.Equal(t, had["fail"], got == Fails)
		spoiled := had["fail"] || had["lost"] || had[TimedOut] || had["a new reason"]
		require.Equal(t, had["pass"] && !spoiled, got == Passes)
		require.Equal(t, got == CannotTell, cause != "")
		require.Equal(t, got == Passes, sum.Conclusion(false) == "no failures")
	})
}

func TestEqualLinesAreMerged(t *testing.T) {
	var a Account
	require.Empty(t, a.Lines())
	a.SetAside(TimedOut, 1)
	a.SetAside(Skipped, 2)
	a.AddGap("data races", "add --race")
	require.Equal(t, []string{
		"set aside: 4 runs skipped (checked nothing), 2 runs timed out (cannot tell)",
		"not checked: data races (add --race)",
	}, a.Plus(a).Lines())
}

// A gap is something that the search has not checked, and its remedy says how to check it.
func TestGapsWithOneRemedyShareALine(t *testing.T) {
	var a Account
	for _, what := range "abcde" {
		a.AddGap(string(what), "set Faults")
	}
	require.Equal(t, []string{"not checked: a; b; c; and 2 more (set Faults)"}, a.Lines())
}

func TestAllRemediesFitIntoTwoLines(t *testing.T) {
	var a Account
	for _, what := range "abcde" {
		a.AddGap(string(what), "-"+string(what))
	}
	require.Equal(t, []string{"not checked: a (-a); b (-b); c (-c)", "not checked: d (-d); e (-e)"}, a.Lines())
}
