package scenarios_test

import (
	"bytes"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/mutate"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// TestScenarios runs every scenario a few times, and a whole suite must take every rare branch. In a long run, and
// with -sim.seeds or -sim.for, it must also reach every coverage state that its scenarios name, and be affected by
// every kind of fault. If it does not, the absence of failures means little.
func TestScenarios(t *testing.T) {
	demands := need.Of(false, true) || isSet("sim.seeds") || isSet("sim.for")
	quick := quickSeeds(t)
	var suite []simtest.Scenario
	for _, s := range scenarios.All() {
		long := max(quick[s.ID], 3, moreSeeds[s.ID])
		one := simtest.Scenario{Name: s.ID, Body: s.Play, Seeds: need.Of(quick[s.ID], long)}
		if moreSeeds[s.ID] > 0 {
			one.Seeds = max(one.Seeds, need.AtFull(0, 128))
		}
		if demands {
			one.Sometimes, one.Faults = s.Sometimes, s.Faults
		}
		suite = append(suite, one)
	}
	// Some states are reached in one run of 70. Every change draws new schedules, and must not miss them by chance.
	o := simtest.Options{Seeds: 3, Further: 1024, Rare: scenarios.RareBranches()}
	if !isSet("sim.seeds") {
		o.TwinEvery = need.Of(-1, 64) // TestRunsAreDeterministic does for the level quick.
	}
	simtest.Budget(t, o, suite)
}

// quickSeeds returns the number of schedules of each scenario at the level quick. They go where they catch most: a
// scenario gets three times as many as its hardest mutant usually needs, within bounds. A generated one has narrower
// bounds: it costs more, and is there for the mistakes that nobody has made yet.
func quickSeeds(t *testing.T) map[string]int {
	folder := "../testdata/mutants"
	if _, source, _, _ := runtime.Caller(0); filepath.IsAbs(source) { // The runner of mutants is in an empty folder.
		folder = filepath.Join(filepath.Dir(source), folder)
	}
	mutants, err := mutate.Load(folder)
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(folder, "SCORE.md"))
	require.NoError(t, err)
	record, err := mutate.ReadRecord(bytes.NewReader(page))
	require.NoError(t, err)
	seeds := map[string]int{}
	for _, m := range mutants {
		seeds[m.Scenario] = max(seeds[m.Scenario], 3*record[m.ID].Median)
	}
	for _, s := range scenarios.All() {
		least, most := 2, 48
		if strings.HasPrefix(s.Family, "generated") {
			least, most = 10, 16
		}
		seeds[s.ID] = min(max(seeds[s.ID], least), most)
	}
	return seeds
}

func TestRunsAreDeterministic(t *testing.T) {
	if isSet("sim.replay") {
		t.Skip("TestScenarios replays the failures of all scenarios")
	}
	for _, s := range scenarios.All() {
		if s.ID == "everything" || s.ID == "generated-calls" {
			o := simtest.Options{Scenario: s.ID, Seeds: 4, TwinEvery: 1}
			t.Run(s.ID, func(t *testing.T) { simtest.CheckWith(t, o, s.Play) })
		}
	}
}

// moreSeeds has the number of schedules of some scenarios from the level long on. The generated ones
// draw another cluster and other jobs each time. The others are those of the nine faults, or seldom reach what
// they are about. At night, each gets at least 128.
var moreSeeds = map[string]int{
	"generated-calm": 160, "generated-worker-loss": 120, "generated-gate-away": 120, "everything": 80,
	"generated-interruptions": 140, "generated-recovery": 160, "generated-queue": 80, "generated-messages": 640,
	"generated-tight-deadlines": 160, "generated-small-buffers": 60, "generated-failovers": 100, "generated-sites": 160,
	"generated-long-outages": 80, "generated-successors": 60, "generated-sites-recovery": 160, "generated-mild": 200,
	"generated-verdicts": 48, "generated-wrong-clocks": 16, "generated-stops": 24, "gate-and-manager-die": 16,

	"one-job-fails": 12, "two-takers": 24, "rogue-entries": 16, "stale-level": 100, "second-reader": 24,
	"skewed-clocks": 12, "stuck-callbacks": 8, "results-twice": 16, "late-datacenter": 64, "idle-worker-leaves": 100,
	"gate-back-in-the-last-moment": 100, "waits-a-moment": 24, "successor-adopted": 12,
	"worker-leaves-with-entries": 100, "servers-drain": 100, "client-drains": 50, "silent-drops": 120,
	"cloned-managers": 12,
}

// The pattern also selects the other tests whose names begin with TestScenarios, and none of their subtests.
func TestOneScenarioRunsByItsName(t *testing.T) {
	self, err := os.Executable()
	if assert.NoError(t, err) {
		one := exec.CommandContext(t.Context(), self, "-test.run=TestScenarios/stop-overtakes-run", "-test.v")
		out, err := one.CombinedOutput()
		assert.NoError(t, err, "%s", out)
		assert.Contains(t, string(out), "--- PASS: TestScenarios/stop-overtakes-run")
	}
}

func isSet(name string) (set bool) {
	flag.Visit(func(f *flag.Flag) { set = set || f.Name == name })
	return set
}

func TestEveryScenarioSaysWhatItIs(t *testing.T) {
	known := scenarios.InvariantNames()
	var ids, leantOn []string
	for _, s := range scenarios.All() {
		ids = append(ids, s.ID)
		assert.NotEmpty(t, s.Family, s.ID)
		assert.NotEmpty(t, s.Line, s.ID)
		assert.NotEmpty(t, s.Sometimes, s.ID)
		assert.NotEmpty(t, s.Invariants, s.ID)
		assert.Subset(t, known, s.Invariants, s.ID)
		leantOn = append(leantOn, s.Invariants...)
	}
	assert.Subset(t, ids, slices.Collect(maps.Keys(moreSeeds)))
	unique := slices.Compact(slices.Sorted(slices.Values(ids)))
	assert.Len(t, unique, len(ids), "two scenarios of one id")
	assert.Subset(t, leantOn, known, "an invariant that no scenario was made for")
}
