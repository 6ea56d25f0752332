package nodes

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

var (
	repeatFolder = flag.String("repeat.folder", "", "the package of a cluster test to run many times with one seed")
	repeatTest   = flag.String("repeat.test", "", "the name of that test")
	repeatRuns   = flag.Int("repeat.runs", 10, "how often")
	repeatSeed   = flag.Uint64("repeat.seed", 1, "of the faults, the delays and the random numbers")
)

// One seed, with its faults and delays, gives one run of any cluster test. benchmarks/clusters reads the line that this
// prints.
func TestOneSeedRepeatsAnyCluster(t *testing.T) {
	if *repeatFolder == "" {
		t.Skip("compiles the standard library; make servers runs it")
	}
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), *repeatFolder)
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	require.NoError(t, err)
	run := Run{
		Programs: &Programs{Overlay: o, Folder: t.TempDir()},
		Test: overlay.Run{
			Binary: filepath.Join(t.TempDir(), "test"), Folder: *repeatFolder, Test: "^" + *repeatTest + "$",
			Env: []string{control.TestVariable + "=1"}, Timeout: 10 * time.Minute,
			Seed: *repeatSeed, DelaySeed: *repeatSeed, Strategy: overlay.Strategy{Every: 1000, Ranked: 16},
		},
	}
	require.NoError(t, o.Build(t.Context(), *repeatFolder, ".", run.Test.Binary))
	times, cuts := map[uint64]int{}, 0
	for range *repeatRuns {
		run.Chooser = choice.NewSeeded(*repeatSeed)
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && !result.TimedOut, "%s", result.Output)
		t.Logf("hash %016x, %d steps, %d blocked system calls", result.Hash, result.Steps, result.Blocked)
		times[result.Hash]++
		cuts = 0
		for _, fault := range result.Faults {
			if fault.Kind == PowerCut && fault.Effects > 0 {
				cuts++
			}
		}
	}
	fmt.Printf("the same: %d of %d runs with %d power cuts\n",
		slices.Max(slices.Collect(maps.Values(times))), *repeatRuns, cuts)
	require.Len(t, times, 1, "runs by their hash")
}
