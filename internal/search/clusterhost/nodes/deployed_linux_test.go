package nodes

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// The tests in internal/dev/e2e/deployed run windtunnel's own load-testing cluster on simulated machines. deployedSeed
// and deployedDelays are the seed and the strategy for delays with which this file runs them.
const deployedSeed = 1

// deployedDelays delays one in 1000 points, and gives one in 16 goroutines a scheduling priority.
var deployedDelays = overlay.Strategy{Every: 1000, Ranked: 16}

// A search would run each test at least four times. This test runs each only once, with faults and delays.
func TestOurOwnBinaryOnSimulatedMachines(t *testing.T) {
	need.Nightly(t)
	forEachTest(t, deployedFolder, func(t *testing.T, run Run, name string) {
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Passed, "%s\nto search it, and have its failure explained: "+
			"go run ./cmd/windtunnel test ./internal/dev/e2e/deployed --run '^%s$' --for 10m",
			result.Output, name)
		if strings.HasPrefix(name, "TestChaos") || strings.HasPrefix(name, "TestTwelve") {
			require.True(t, slices.ContainsFunc(result.Faults, func(f overlay.Fault) bool { return f.Effects > 0 }),
				"no fault took effect: choose another seed")
		}
		t.Logf("%v of virtual time, %d processes, %d faults", result.Virtual, result.Nodes, len(result.Faults))
	})
}

const (
	variedPlanTest = "TestAVariedPlan"
	variedPlans    = 400
)

// Each seed generates a plan: a scripted scenario for the windtunnel binary. The nightly CI run uses new seeds each
// time. A failure prints its plan, which can be added to the handwritten plans.
func TestVariedPlansOnSimulatedMachines(t *testing.T) {
	need.Full(t)
	need.Compiler(t)
	run, base := buildTestRun(t, deployedFolder, variedPlanTest), uint64(rand.Uint32())
	for seed := base; seed < base+variedPlans; seed++ {
		t.Run(fmt.Sprint(seed-base), func(t *testing.T) {
			t.Parallel()
			run := run
			run.Chooser, run.Test.Seed, run.Test.DelaySeed = choice.NewSeeded(seed), seed, seed
			run.Test.Strategy = deployedDelays
			result, err := run.Start(t.Context())
			require.NoError(t, err)
			require.True(t, result.Passed, "seed %d: %s", seed, result.Output)
		})
	}
}

func TestNodesSeeEachOtherAsOnLinux(t *testing.T) {
	need.Compiler(t)
	forEachTest(t, "testdata/network", func(t *testing.T, run Run, _ string) { requirePasses(t, run) })
}

func TestAGoroutineThatWaitsForANodeIsNotALeak(t *testing.T) {
	need.Compiler(t)
	for name, want := range map[string]int{"TestARequestOutlastsTheTest": 0, "TestNodesStopWithTheTest": 1} {
		run := buildTestRun(t, "testdata/network", name)
		run.Chooser, run.JudgesLeaks = choice.NewSeeded(deployedSeed), true
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && result.Passed, "%s", result.Output)
		require.EqualValues(t, want, result.Left, name) // the number of leaked goroutines
	}
}

// forEachTest calls f with a run of each test of a package, with faults and delays.
func forEachTest(t *testing.T, folder string, f func(t *testing.T, run Run, name string)) {
	all := buildTestRun(t, folder, "")
	listed, err := exec.CommandContext(t.Context(), all.Test.Binary, "-test.list", "^Test").Output()
	require.NoError(t, err)
	require.NotEmpty(t, listed)
	for name := range strings.FieldsSeq(string(listed)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := all
			run.Chooser, run.Test.Test = choice.NewSeeded(deployedSeed), "^"+name+"$"
			run.Test.DelaySeed, run.Test.Strategy = deployedSeed, deployedDelays
			f(t, run, name)
		})
	}
}
