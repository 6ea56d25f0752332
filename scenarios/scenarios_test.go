package scenarios_test

import (
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// TestScenarios runs every scenario a few times, and a whole suite must take every rare branch. In a long run, and
// with -sim.seeds or -sim.for, it must also reach every coverage state that its scenarios name, and be affected by
// every kind of fault, which takes three times as many runs. If it does not, the absence of failures means little.
func TestScenarios(t *testing.T) {
	demands := need.Of(false, true) || isSet("sim.seeds") || isSet("sim.for")
	var suite []simtest.Scenario
	for _, s := range scenarios.All() {
		one := simtest.Scenario{Name: s.ID, Body: s.Play}
		if demands {
			one.Sometimes, one.Faults = s.Sometimes, s.Faults
		}
		suite = append(suite, one)
	}
	// Some states are reached in one run of 70. Every change draws new schedules, and must not miss them by chance.
	o := simtest.Options{Seeds: 3, Further: 1024, Rare: scenarios.RareBranches()}
	if !isSet("sim.seeds") {
		o.TwinEvery = -1 // a third of so few runs; TestMoreSeeds and longer searches check that runs are deterministic
	}
	simtest.Budget(t, o, suite)
}

// generatedSeeds is the number of schedules of each generated scenario, which draws another cluster and other jobs each
// time.
const generatedSeeds = 160

// moreSeeds has the scenarios that get as many schedules as any check with package simtest: the scenarios of the nine
// faults, and those that seldom reach what they are about.
var moreSeeds = []string{
	"one-job-fails", "two-takers", "rogue-entries", "stale-level", "second-reader", "skewed-clocks", "stuck-callbacks",
	"results-twice", "late-datacenter", "worker-leaves-with-entries",
	"idle-worker-leaves", "gate-back-in-the-last-moment", "waits-a-moment", "successor-adopted",
}

func TestMoreSeeds(t *testing.T) {
	if isSet("sim.replay") {
		t.Skip("TestScenarios replays the failures of all scenarios")
	}
	t.Parallel() // with the tests that use one core
	for _, s := range scenarios.All() {
		o := simtest.Options{Scenario: s.ID, TwinEvery: 64}
		if strings.HasPrefix(s.Family, "generated") {
			o.Seeds = generatedSeeds
		} else if !slices.Contains(moreSeeds, s.ID) {
			continue
		}
		if s.ID == "generated-messages" { // Its runs are short, and have the most combinations of faults.
			o.Seeds *= 4
		}
		t.Run(s.ID, func(t *testing.T) { simtest.CheckWith(t, o, s.Play) })
	}
}

// The pattern also selects the other tests whose names begin with TestScenarios, and none of their subtests.
func TestOneScenarioRunsByItsName(t *testing.T) {
	self, err := os.Executable()
	if assert.NoError(t, err) {
		one := exec.CommandContext(t.Context(), self, "-test.run=TestScenarios/stale-level", "-test.v")
		out, err := one.CombinedOutput()
		assert.NoError(t, err, "%s", out)
		assert.Contains(t, string(out), "--- PASS: TestScenarios/stale-level")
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
	assert.Subset(t, ids, moreSeeds)
	unique := slices.Compact(slices.Sorted(slices.Values(ids)))
	assert.Len(t, unique, len(ids), "two scenarios of one id")
	assert.Subset(t, leantOn, known, "an invariant that no scenario was made for")
}
