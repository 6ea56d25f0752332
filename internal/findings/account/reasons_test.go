package account

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

//go:generate go test . -run=TestThePageOfReasonsIsFresh -write

func TestThePageOfReasonsIsFresh(t *testing.T) {
	const page, marker = "../../../docs/reference/reasons.md", "<!-- generated -->\n"
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	fresh, _, _ := strings.Cut(string(text), marker)
	fresh += marker
	for _, effect := range []Effect{Caused, Doubtful, Unchecked} {
		fresh += fmt.Sprintf("\n## %s%s\n\n| reason | meaning |\n|---|---|\n",
			strings.ToUpper(string(effect[:1])), effect[1:])
		for _, row := range table() {
			require.Equal(t, row, row.reason.row(), "a reason has one row")
			if row.effect == effect {
				fresh += fmt.Sprintf("| `%s` | %s |\n", row.reason, row.meaning)
			}
		}
	}
	if need.Write() {
		require.NoError(t, os.WriteFile(page, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run go generate ./internal/findings/account")
}

// failures is a trial with a number of failures, each of which hides the next.
type failures int

func (f failures) Failures() int { return min(int(f), 1) }

func TestOnlyAControlThatPassesExcusesAFailure(t *testing.T) {
	control := func(cause Cause, outcome Outcome) Control[failures] {
		return Control[failures]{cause, func(f failures) bool { return f > 0 }, func(f failures) (failures, Outcome) {
			if outcome != Stands {
				f--
			}
			return f, outcome
		}}
	}
	var want Account
	for had, next := range []Reason{Reason(Environment), Reason(LongDelay), Unconfirmed, NotRepeated, ""} {
		left, aside := Apply(failures(had), control(RareResult, Stands), control(Environment, Gone),
			control(LongDelay, Gone), control(OnlyAlone, Unclear), control(OnlyTogether, Unrepeated))
		require.Equal(t, want, aside)
		require.Zero(t, left)
		require.Equal(t, had > 2, aside.Doubts() != "")
		want = want.Plus(OfAside(next, 1))
	}
}
