package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
)

func TestACampaignEndsWhenItFindsNothingNew(t *testing.T) {
	t.Parallel()
	const most = 200
	code, out, problems := windtunnel(t, "sim", "stale-level", "--seed", "1", "--seeds", "200", "--parallel", "1",
		"--strategy", "random", "--until-quiet", "2", "--json")
	require.Zero(t, code, problems)
	lines := slices.Collect(strings.Lines(out))
	runs := len(lines) - 1
	var last struct{ Novelty planner.Novelty }
	require.NoError(t, json.Unmarshal([]byte(lines[runs]), &last))
	require.Positive(t, last.Novelty.Last) // the number of the last run that has found something new
	require.GreaterOrEqual(t, runs, 3)
	require.Less(t, runs, most)
}
