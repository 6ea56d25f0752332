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

// The trials are numbers of failures, each of which hides the next.
func TestOnlyAControlThatPassesExcusesAFailure(t *testing.T) {
	control := func(cause Cause, outcome Outcome) Control[int] {
		return Control[int]{cause, func(failures int) bool { return failures > 0 }, func(failures int) (int, Outcome) {
			if outcome != Stands {
				failures--
			}
			return failures, outcome
		}}
	}
	want := []Reason{Reason(Environment), Reason(LongDelay), Unconfirmed, NotRepeated}
	for had := range len(want) + 1 {
		reasons := []Reason{}
		left := Apply(had, func(_ int, r Reason) { reasons = append(reasons, r) },
			control(RareResult, Stands), control(Environment, Gone), control(LongDelay, Gone),
			control(OnlyAlone, Unclear), control(OnlyTogether, Unrepeated))
		require.Equal(t, want[:had], reasons)
		require.Zero(t, left)
	}
}
