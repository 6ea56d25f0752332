package explore_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// twoOrderBug is a program with a bug that needs two rare orders of its tasks.
func twoOrderBug(w *sim.World) {
	n := w.AddNode("n", nil)
	seen := ""
	for _, name := range []string{"a", "b", "c"} {
		w.Workload(n, name, func(env core.Env) {
			for range 2 {
				_ = env.Sleep(env.Context(), time.Millisecond)
				seen += name
				env.Yield("between")
				seen += name
				if strings.HasPrefix(seen, "cb") && strings.HasSuffix(seen, "ac") {
					w.Fail("torn", seen)
				}
			}
		})
	}
}

// findBug searches for the bug of twoOrderBug, and returns its only failure.
func findBug(t *testing.T, base uint64, seeds, parallel int) explore.Found {
	t.Helper()
	r := campaign(t, explore.Campaign{
		Scenarios: []explore.Scenario{plainWorld("twice", twoOrderBug)}, Base: base, Seeds: seeds, Parallel: parallel,
	})[0]
	require.Nil(t, r.Diverged) // two runs of one seed never differ
	require.Len(t, r.Found, 1)
	require.Nil(t, r.Found[0].Diverged)
	return r.Found[0]
}

func TestASeedDeterminesTheOrderOfTasks(t *testing.T) {
	first := findBug(t, 5, 5000, 1)
	assert.Equal(t, "random", first.File.Strategy)
	assert.Equal(t, first.File, findBug(t, 5, 5000, 4).File, "parallel runs must find the same failure")
	assert.Equal(t, first.File, findBug(t, first.Seed, 1, 1).File, "a search from the failing seed fails at once")
}

func TestAFailureFileReplaysWhateverItsStrategy(t *testing.T) {
	file := findBug(t, 5, 5000, 1).File
	for _, file.Strategy = range []string{"random", "pct", "portfolio/pos", "guided/mutant (seed 1; pick by seed 2)"} {
		path, err := file.Write(t.TempDir())
		require.NoError(t, err)
		stored, err := explore.ReadFile(path)
		require.NoError(t, err)
		answer, err := explore.Replay(stored, plainWorld("twice", twoOrderBug).Body)
		require.NoError(t, err)
		assert.Equal(t, explore.Identical, answer.Verdict, file.Strategy)
		assert.Empty(t, answer.NeverAsked)
	}
}

// plainWorld is like the helper world, but reuses no memory between runs, so they may be concurrent.
func plainWorld(name string, program func(w *sim.World)) explore.Scenario {
	return explore.Scenario{Name: name, Body: func(chooser choice.Chooser, keep bool) explore.Outcome {
		return world(nil, name, program).Body(chooser, keep)
	}}
}

func TestOnlyRandomIsKnownByName(t *testing.T) {
	s, err := explore.StrategyNamed("random")
	require.NoError(t, err)
	assert.Equal(t, choice.NewSeeded(5), s.New(5))
	_, err = explore.StrategyNamed("pct")
	assert.EqualError(t, err, `unknown strategy "pct"; the only one is random, which is the default`)
}

func TestUnknownStrategyInARerunRequestIsAnError(t *testing.T) {
	err := explore.RerunRequest{Strategy: "lucky"}.Serve(safeScenario.Body)
	assert.ErrorContains(t, err, `unknown strategy "lucky"`)
}
