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

// The manual's tables of the reasons for which a run is set aside must match the code. With -write, the test updates
// them.
func TestThePageOfReasonsIsFresh(t *testing.T) {
	const page, marker = "../../../../docs/reference/exit-codes.md", "<!-- generated -->\n"
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	fresh, _, _ := strings.Cut(string(text), marker)
	fresh += marker
	// The page has one table for each Effect, which says what a run that is set aside means for the verdict.
	for _, effect := range []Effect{Caused, Tolerated, Doubtful, Separate, Unchecked} {
		fresh += fmt.Sprintf("\n### %s%s\n\n| reason | meaning |\n|---|---|\n",
			strings.ToUpper(string(effect[:1])), effect[1:])
		for _, row := range table() {
			require.Equal(t, row, row.reason.row(), "a reason has one row")
			if row.effect == effect {
				fresh += fmt.Sprintf("| `%s` | %s |\n", row.reason, row.meaning)
			}
		}
	}
	for _, note := range noteReasons() {
		require.Equal(t, Doubtful, note.Effect())
	}
	if need.Write() {
		require.NoError(t, os.WriteFile(page, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run go generate ./internal/simlib/findings/account")
}
