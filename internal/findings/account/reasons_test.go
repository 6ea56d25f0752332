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

func (f failures) Fails() bool { return f > 0 }

func TestControlsApplyUntilNoFailureIsLeft(t *testing.T) {
	control := func(reason Reason, applies, shows bool) Control[failures] {
		return Control[failures]{reason, func(failures) bool { return applies }, func(f failures) (failures, bool) {
			if shows {
				f--
			}
			return f, shows
		}}
	}
	controls := []Control[failures]{
		control(OnlyAlone, false, true), control(RareResult, true, false),
		control(Environment, true, true), control(LongDelay, true, true),
	}
	for had, want := range [][]Reason{nil, {Environment}, {Environment, LongDelay}, {Environment, LongDelay}} {
		left, reasons := Apply(controls, failures(had))
		require.Equal(t, want, reasons)
		require.EqualValues(t, had-len(want), left)
	}
}
