package assertions

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A check without a verdict is stored as a Reachable assertion whose name begins with "undecided: ". The two formats
// are a Count in JSON, and the assertion that a run reports.
func TestBothReleasedFormatsOfAnUndecidedCheckAreDecoded(t *testing.T) {
	var stored Count
	const text = `{"kind":"Reachable","name":"undecided: a","ran":true,"held":1}`
	require.NoError(t, json.Unmarshal([]byte(text), &stored))
	require.Equal(t, CountUndecided("a"), stored)

	var tally Tally
	tally.Add([]overlay.Assertion{Reached("undecided: a")})
	require.Equal(t, []Count{stored}, tally.Counts(nil))
}
