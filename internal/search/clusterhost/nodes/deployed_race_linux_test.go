package nodes

import (
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

// observedTest is a test in internal/dev/e2e/deployed, whose nodes run the windtunnel binary.
const observedTest = "TestNodesAreObservedUnderFaults"

func TestOurOwnBinaryHasNoDataRace(t *testing.T) {
	need.Full(t) // Compiling the binary with the race detector takes minutes.
	need.CC(t)
	result, failed := searchForRaces(t, 100)
	if node := result.Records.Node; node != nil {
		t.Logf("%s has printed:\n%s", node.Name, node.Output)
	}
	require.False(t, failed, "%s\nto search it, and have its failure explained: "+
		"go run ./cmd/windtunnel test ./internal/dev/e2e/deployed --race --run '^%s$' --for 10m",
		result.Output, observedTest)
}

// This mutant is not run by the project's mutant runner, which changes only a test, and not the programs that the test
// builds.
func TestADroppedLockIsADataRace(t *testing.T) {
	text, err := os.ReadFile("testdata/gate-reports-without-its-lock.txtar")
	require.NoError(t, err)
	mutant, err := mutate.Parse(text)
	require.NoError(t, err)
	mutated, err := mutant.Apply("../../../..", t.TempDir())
	require.NoError(t, err, "the mutant must apply at every level")
	need.Full(t)
	need.CC(t)
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -overlay="+mutated)
	result, failed := searchForRaces(t, 3)
	require.True(t, failed, "the mutant has survived")
	require.NotNil(t, result.Records.Node, "%s", result.Output)
	require.Regexp(t, `(?s)DATA RACE.*gate\.reportOf`, result.Records.Node.Output)
}

// searchForRaces runs observedTest with faults and delays, and returns the first run that fails.
func searchForRaces(t *testing.T, seeds uint64) (result overlay.Result, failed bool) {
	run := buildTestRun(t, deployedFolder, observedTest)
	// Compiling takes most of the time. So only the nodes get the detector, and only the standard library, which other
	// tests share, is optimized.
	run.Programs.Flags = []string{"-race"}
	for _, modules := range []string{"github.com/...", "golang.org/...", "google.golang.org/...", "go.etcd.io/...",
		"go.uber.org/...", "go.yaml.in/..."} {
		run.Programs.Flags = append(run.Programs.Flags, "-gcflags="+modules+"=-N -l -dwarf=false")
	}
	var faults []overlay.Fault
	for seed := uint64(1); seed <= seeds; seed++ {
		run.Chooser, run.Test.Seed = choice.NewSeeded(seed), seed
		// One in 30 points has a delay, and every second goroutine, on average, has a scheduling priority.
		run.Test.DelaySeed, run.Test.Strategy = seed, overlay.Strategy{Every: 30, Ranked: 2}
		var err error
		used := measureCPU(t, func() { result, err = run.Start(t.Context()) })
		require.NoError(t, err)
		t.Logf("seed %d: %d faults, %v of virtual time, %v of CPU time",
			seed, len(result.Faults), result.Virtual, used.totalCPU())
		if !result.Passed {
			return result, true
		}
		faults = append(faults, result.Faults...)
	}
	require.True(t, slices.ContainsFunc(faults, func(f overlay.Fault) bool { return f.Effects > 0 }),
		"no fault took effect: choose other seeds")
	return result, false
}
