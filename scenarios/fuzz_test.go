package scenarios_test

import (
	"os"
	"testing"

	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// FuzzScenarios lets go test -fuzz choose scenarios and their schedules. `windtunnel replay` takes what it finds.
func FuzzScenarios(f *testing.F) {
	var suite []simtest.Scenario
	for _, s := range scenarios.All() {
		suite = append(suite, simtest.Scenario{Name: s.ID, Body: s.Play})
	}
	// Without -fuzz or a corpus only the first scenario runs. TestScenarios replays the kept failures of the others.
	if _, err := os.Stat("testdata/fuzz"); err != nil && !isSet("test.fuzz") && !isSet("test.fuzzworker") {
		suite = suite[:1]
	}
	simtest.FuzzScenarios(f, suite)
}
