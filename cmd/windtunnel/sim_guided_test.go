package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A guided campaign starts from the runs that the previous one kept, whichever scenarios it has.
func TestGuidedCampaignContinuesFromKeptRuns(t *testing.T) {
	need.Long(t)
	t.Parallel()
	out := t.TempDir()
	path := filepath.Join(out, "guided.jsonl")
	lines := func(scenario string) int {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return strings.Count(string(text), `{"scenario":"`+scenario+`","plan":[{"seed":`)
	}
	sim := func(args ...string) string {
		code, out, problems := windtunnel(t, append([]string{"sim", "-v", "--out", out}, args...)...)
		require.Zero(t, code, "%s%s", out, problems)
		return out
	}
	said := sim("two-takers", "one-job-fails", "--strategy", "guided", "--seeds", "60")
	require.Regexp(t, `; 0 runs of earlier campaigns \w+; `, said)
	takers, entries := lines("two-takers"), lines("one-job-fails")
	require.Positive(t, takers)
	require.Positive(t, entries)

	sim("two-takers", "--seeds", "4") // another strategy: it neither reads nor writes them
	said = sim("two-takers", "--strategy", "guided", "--seeds", "4")
	require.Regexp(t, `; 4 runs of earlier campaigns \w+; 0 runs `, said)
	require.GreaterOrEqual(t, lines("two-takers"), takers-4, "runs that were not repeated stay")
	require.Equal(t, entries, lines("one-job-fails"))

	text, err := os.ReadFile(path)
	require.NoError(t, err)
	broken := slices.Concat(text, []byte("{\"scenario\":\"two-takers\"}\n"))
	require.NoError(t, os.WriteFile(path, broken, 0o644))
	code, _, problems := windtunnel(t, "sim", "two-takers", "--strategy", "guided", "--out", out)
	require.Equal(t, 2, code)
	require.Regexp(t, `guided\.jsonl:\d+: no scenario or no plan; correct or remove the line\n$`,
		problems)
	left, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, broken, left, "nothing is lost")
}
