package scenarios_test

import (
	"bytes"
	"flag"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/mutate"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// TestScenarios runs every scenario a few times, and a whole suite must take every rare branch. In a long run, and
// with -sim.seeds or -sim.for, it must also reach every coverage state that its scenarios name, and be affected by
// every kind of fault. If it does not, the absence of failures means little.
//
// With -race it looks for data races, in one schedule of each scenario unless -sim.seeds asks for more.
func TestScenarios(t *testing.T) {
	if detector.Built { // with -race
		searchDataRaces(t)
		return
	}
	// need.Of returns its first value at the test level "quick", and its second value at the longer levels.
	requiresCoverage := need.Of(false, true) || isSet("sim.seeds") || isSet("sim.for")
	quick := quickSeeds(t)
	var suite []simtest.Scenario
	all := scenarios.All()
	play, requireFields := watchSuite(t)
	for _, s := range all {
		long := max(quick[s.ID], 3, moreSeeds[s.ID])
		one := simtest.Scenario{
			Name: s.ID, Body: play(s), Seeds: need.Of(quick[s.ID], long), Weight: s.Weight(), Invariants: s.Invariants,
		}
		if moreSeeds[s.ID] > 0 {
			one.Seeds = max(one.Seeds, need.AtFull(0, 128))
		}
		if requiresCoverage {
			one.Sometimes, one.Faults = s.Sometimes, s.Faults
		}
		suite = append(suite, one)
	}
	// Some states are reached in only one run of 70. Each change of the code draws new schedules, so Further, the
	// maximum of extra runs to reach them, is high enough that a suite does not miss these states by chance.
	o := simtest.Options{Seeds: 3, Further: 1024, Rare: scenarios.RareBranches(), Probed: probedSeeds()}
	if !isSet("sim.seeds") {
		o.TwinEvery = need.Of(-1, 64) // At the level quick, TestRunsAreDeterministic checks determinism.
	}
	if reports := simtest.Budget(t, o, suite); len(reports) == len(all) && !slices.ContainsFunc(reports, hasFailed) {
		requireFields()
	}
}

func hasFailed(r explore.Report) bool { return len(r.Found) > 0 }

// watchNothing is a watchSuite that leaves the scenarios as they are.
func watchNothing(*testing.T) (play func(*scenarios.Scenario) func(*check.Run), require func()) {
	return func(s *scenarios.Scenario) func(*check.Run) { return s.Play }, func() {}
}

func searchDataRaces(t *testing.T) {
	var suite []simtest.Scenario
	for _, s := range scenarios.All() {
		s.DataRaces = true
		suite = append(suite, simtest.Scenario{Name: s.ID, Body: s.Play, Weight: s.Weight()})
	}
	simtest.Budget(t, simtest.Options{Seeds: 1, TwinEvery: -1, Parallel: 1, Probed: probedSeeds()}, suite)
}

// probedSeeds returns Options.Probed, the number of seeds that are checked for real timers and stray goroutines. Only
// the nightly run does that, because simvet checks the scenarios' code on every change.
func probedSeeds() int { return need.AtFull(-1, 1) }

// quickSeeds returns the number of schedules of each scenario at the level quick. A scenario gets enough schedules to
// find its mutants from the default base seed, if that is cheap. It gets more as long as each further schedule is
// likely enough to find such a bug from any seed. A generated scenario gets at least ten, to catch new bugs.
func quickSeeds(t *testing.T) map[string]int {
	folder := "../testdata/mutants"
	// The mutant runner starts this test in an empty folder.
	if _, source, _, _ := runtime.Caller(0); filepath.IsAbs(source) {
		folder = filepath.Join(filepath.Dir(source), folder)
	}
	mutants, err := mutate.Load(folder)
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(folder, "SCORE.md"))
	require.NoError(t, err)
	record, err := mutate.ReadRecord(bytes.NewReader(page))
	require.NoError(t, err)
	scores := map[string][]mutate.Recorded{}
	for _, m := range mutants {
		if m.Invariant != "data race" { // Only -race finds those.
			scores[m.Scenario] = append(scores[m.Scenario], record[m.ID])
		}
	}
	seeds := map[string]int{}
	for _, s := range scenarios.All() {
		least := 2
		if s.Weight() > 1 {
			least = 10
		}
		seeds[s.ID] = seedsFor(scores[s.ID], least, max(runCosts[s.ID], 1))
	}
	return seeds
}

// seedsFor returns the number of schedules of a scenario, given the scores of its mutants and the cost of a run. A
// score says after how many schedules the mutant was found: First[0] from the default base seed, Median over all.
func seedsFor(scores []mutate.Recorded, least, cost int) int {
	const minGain, maxCost = 0.04, 48
	survivors := func(schedules int) (expected float64) {
		for _, score := range scores {
			expected += math.Pow(0.5, float64(schedules)/float64(max(score.Median, 1)))
		}
		return expected
	}
	n := least
	for n < maxCost && survivors(n)-survivors(n+1) > minGain*float64(cost) {
		n++
	}
	for _, score := range scores {
		if len(score.First) > 0 && score.First[0]*cost <= maxCost {
			n = max(n, score.First[0])
		}
	}
	return n
}

// runCosts has the CPU time of a run, as a multiple of a typical run's time, for the slow scenarios with a mutant that
// is hard to find.
var runCosts = map[string]int{
	"narrow-links": 10, "generated-interruptions": 4, "worker-cut-off": 3, "generated-stops": 3, "two-takers": 3,
	"gate-and-manager-die": 2, "broken-connections": 2, "stale-level": 2, "gates-crash-in-takeover": 2,
	"manager-restarts": 2, "generated-calls": 2, "generated-gate-away": 2, "generated-verdicts": 2,
	"workflows-in-parallel": 2, "generated-measurements": 2, "generated-kept-stops": 3, "generated-runs": 2,
}

func TestRunsAreDeterministic(t *testing.T) {
	if isSet("sim.replay") {
		t.Skip("TestScenarios replays the failures of all scenarios")
	}
	for _, s := range scenarios.All() {
		if s.ID == "everything" || s.ID == "generated-calls" {
			o := simtest.Options{Scenario: s.ID, Seeds: 4, TwinEvery: 1, Probed: probedSeeds()}
			t.Run(s.ID, func(t *testing.T) { simtest.CheckWith(t, o, s.Play) })
		}
	}
}

// moreSeeds has the number of schedules of some scenarios at the test level "long" and above. Generated scenarios are
// listed because they draw another cluster and other jobs each time. The rest belong to the nine faults of the demo, or
// seldom reach the situation that they test. In the nightly run, each gets at least 128.
var moreSeeds = map[string]int{
	"generated-calm": 160, "generated-worker-loss": 120, "generated-gate-away": 120, "everything": 80,
	"generated-interruptions": 140, "generated-recovery": 160, "generated-queue": 80, "generated-messages": 640,
	"generated-tight-deadlines": 160, "generated-small-buffers": 60, "generated-failovers": 100, "generated-sites": 160,
	"generated-long-outages": 80, "generated-successors": 60, "generated-sites-recovery": 160, "generated-mild": 200,
	"generated-verdicts": 48, "generated-wrong-clocks": 16, "generated-stops": 24, "gate-and-manager-die": 16,
	"generated-measurements": 32, "generated-kept-stops": 32, "generated-runs": 200, "generated-orders": 300,
	"generated-job-files": 300,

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

func TestEveryScenarioHasACompleteDescription(t *testing.T) {
	known := scenarios.InvariantNames()
	var ids, testedInvariants []string
	for _, s := range scenarios.All() {
		ids = append(ids, s.ID)
		assert.NotEmpty(t, s.Family, s.ID)
		assert.NotEmpty(t, s.Line, s.ID) // its one-line description
		assert.NotEmpty(t, s.Sometimes, s.ID)
		assert.NotEmpty(t, s.Invariants, s.ID)
		assert.Subset(t, known, s.Invariants, s.ID)
		testedInvariants = append(testedInvariants, s.Invariants...)
	}
	assert.Subset(t, ids, slices.Collect(maps.Keys(moreSeeds)))
	assert.Subset(t, ids, slices.Collect(maps.Keys(runCosts)))
	unique := slices.Compact(slices.Sorted(slices.Values(ids)))
	assert.Len(t, unique, len(ids), "two scenarios have the same ID")
	assert.Subset(t, testedInvariants, known, "an invariant is not listed by any scenario")
}
