package simtest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/natives"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// endless is a scenario whose linearizability check runs out of time, so its history stays unjudged. The check would
// have to try every order of 60 appends, because none of them wrote the value that was read.
func endless(r *check.Run) {
	r.World(sim.Config{}).Run()
	if natives.Probed != nil { // A probe has no real clock, so it would try millions of orders for each seed.
		return
	}
	h := r.NewHistory()
	for i := range 60 {
		h.Call(i, model.Append[int]{Value: i})
	}
	h.Call(60, model.ReadFrom{}).Return([]int{-1})
	r.Linearizable("the log", model.Log[int](), h, time.Millisecond)
}

// The fixture tests do nothing unless goTest runs them in a child process, with "unjudged" among its options.
func TestFixtureUnjudged(t *testing.T) {
	if fixture("unjudged") {
		simtest.CheckWith(t, simtest.Options{Seeds: 3, AllowUnjudged: fixture("allowed")}, endless)
	}
}

func TestFixtureUnjudgedAlways(t *testing.T) {
	if fixture("unjudged") {
		simtest.ExhaustWith(t, simtest.ExhaustOptions{Partial: fixture("allowed")}, endless)
	}
}

func TestHistoryThatWasNotJudgedInTimeFails(t *testing.T) {
	output, passed := goTest(t, module(t), "unjudged", "-test.run=^TestFixtureUnjudged")
	assert.False(t, passed)
	assert.Contains(t, output, `the history "the log" was not judged in time in 3 runs, such as seed `)
	assert.Contains(t, output, "1 schedule, of which 1 were not judged in time; give Linearizable more time")

	output, passed = goTest(t, module(t), "unjudged,allowed", "-test.run=^TestFixtureUnjudged")
	assert.True(t, passed, output)
}

// A kept failure is a failure file in testdata/failures, which each check replays before it searches.
func TestKeptFailureMayStayUnjudgedWhereThatIsAllowed(t *testing.T) {
	folder := module(t)
	_, _ = goTest(t, folder, "race", "-test.run=^TestFixtureRace$", "-sim.out=testdata/failures")
	file := theOnlyFile(t, filepath.Join(folder, "testdata", "failures"))
	recorded, err := os.ReadFile(file)
	require.NoError(t, err)
	for _, scenario := range []string{"TestFixtureUnjudged", "TestFixtureUnjudgedAlways"} {
		own := strings.Replace(string(recorded), `"scenario": "TestFixtureRace"`, `"scenario": "`+scenario+`"`, 1)
		require.NotEqual(t, string(recorded), own)
		require.NoError(t, os.WriteFile(file, []byte(own), 0o644))
		output, passed := goTest(t, folder, "unjudged,allowed", "-test.run=^"+scenario+"$")
		assert.True(t, passed, output)
	}
}
