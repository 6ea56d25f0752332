package nodes

import (
	"errors"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// All runs of an example's cluster test with one seed must have the same trace hash.
func TestOneSeedRepeatsTheExamples(t *testing.T) {
	need.Full(t)
	t.Run("raft", func(t *testing.T) { requireOneHash(t, buildTestRun(t, raft, "TestEntriesAreKept"), 3, 1000) })
	t.Run("shop", func(t *testing.T) {
		need.Postgres(t)
		need.Redis(t)
		requireOneHash(t, buildTestRun(t, shop+"/servers", "TestAcknowledgedWritesSurviveCrashes"), 3, 1000)
	})
	t.Run("mysql", func(t *testing.T) {
		need.MySQL(t)
		requireOneHash(t, buildTestRun(t, "../../../../examples/mysql/servers", "TestCommitsSurvivePowerCuts"), 1, 200)
	})
}

// The benchmarks start this test with the folder of a package, one of its tests, and a number of runs.
func TestOneSeedRepeatsAnyCluster(t *testing.T) {
	args := need.Arguments(t)
	require.Len(t, args, 3)
	runs, err := strconv.Atoi(args[2])
	require.NoError(t, err)
	requireOneHash(t, buildTestRun(t, args[0], args[1]), 3, runs)
}

// requireOneHash repeats one seed, with its faults and delays, and requires the same trace hash from all runs. Half of
// the runs are on another kind of file system, if there is one. On each file system, half of the runs run concurrently,
// more of them than there are CPUs.
func requireOneHash(t *testing.T, run Run, seed uint64, runs int) {
	const inMemory = "/dev/shm"
	run.Test.Seed, run.Test.DelaySeed = seed, seed
	// One in 1000 points has a delay, and one in 16 goroutines has a scheduling priority.
	run.Test.Strategy = overlay.Strategy{Every: 1000, Ranked: 16}
	folders, atOnce := []string{os.TempDir()}, []int{1, 2 * runtime.NumCPU()}
	if fileSystem(t, inMemory) != fileSystem(t, os.TempDir()) {
		folders = append(folders, inMemory)
	}
	batches := len(folders) * len(atOnce)
	times, cuts := map[uint64]int{}, 0
	for _, folder := range folders {
		t.Setenv("TMPDIR", folder)
		for _, n := range atOnce {
			for _, result := range repeat(t, run, (runs+batches-1)/batches, n) {
				require.True(t, result.Ran && !result.TimedOut, "%s", result.Output)
				times[result.Hash]++
				if times[result.Hash] == 1 {
					t.Logf("hash %016x, %d steps, %d blocked system calls", result.Hash, result.Steps, result.Blocked)
				}
				cuts = powerCuts(result)
			}
			t.Logf("after the runs in %s, %d at a time: %v", folder, n, slices.Collect(maps.Values(times)))
		}
	}
	t.Logf("a run has %d power cuts", cuts)
	require.Len(t, times, 1, "all runs must have the same trace hash")
}

// repeat returns the results of runs with the faults of one seed. It runs atOnce of them concurrently.
func repeat(t *testing.T, run Run, times, atOnce int) []overlay.Result {
	results, errs := make([]overlay.Result, times), make([]error, times)
	var lanes sync.WaitGroup
	for lane := range atOnce {
		lanes.Go(func() {
			for i, own := lane, run; i < times; i += atOnce {
				own.Chooser = choice.NewSeeded(run.Test.Seed)
				results[i], errs[i] = own.Start(t.Context())
			}
		})
	}
	lanes.Wait()
	require.NoError(t, errors.Join(errs...))
	return results
}

func powerCuts(r overlay.Result) (cuts int) {
	for _, fault := range r.Faults {
		if fault.Kind == PowerCut && fault.Effects > 0 {
			cuts++
		}
	}
	return cuts
}

func fileSystem(t *testing.T, folder string) int64 {
	var status syscall.Statfs_t
	require.NoError(t, syscall.Statfs(folder, &status))
	return int64(status.Type)
}
