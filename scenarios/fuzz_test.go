package scenarios_test

import (
	"testing"

	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// FuzzScenarios lets go test -fuzz choose scenarios and their schedules. Replay its failures with `windtunnel replay`.
func FuzzScenarios(f *testing.F) {
	var suite []simtest.Scenario
	for _, s := range scenarios.All() {
		suite = append(suite, simtest.Scenario{Name: s.ID, Body: s.Play})
	}
	simtest.FuzzScenarios(f, suite)
}
