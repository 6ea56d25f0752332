package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// TestScenarios spends 10 s on all scenarios, or longer if 4 runs of each need it. A whole suite must also reach
// every coverage state that its scenarios name, be affected by every kind of fault, and take every rare branch. If
// it does not, the absence of failures means little.
func TestScenarios(t *testing.T) {
	var suite []simtest.Scenario
	for _, s := range scenarios.All() {
		suite = append(suite, simtest.Scenario{
			Name: s.ID, Body: s.Play, Sometimes: s.Sometimes, Faults: s.Faults,
		})
	}
	// Some states are reached in one run of 70. Every change draws new schedules, and must not miss them by chance.
	o := simtest.Options{For: 10 * time.Second, AtLeast: 4, Further: 1024, Rare: scenarios.RareBranches()}
	simtest.Budget(t, o, suite)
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
	unique := slices.Compact(slices.Sorted(slices.Values(ids)))
	assert.Len(t, unique, len(ids), "two scenarios of one id")
	assert.Subset(t, leantOn, known, "an invariant that no scenario was made for")
}
