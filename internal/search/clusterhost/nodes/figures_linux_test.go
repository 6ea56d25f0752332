package nodes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// measuredRuns is how often each cluster is run for a figure. The tests of this file measure the performance figures in
// benchmarks/performance.md.
const measuredRuns = 20

// The packages with the clusters that are measured.
const (
	raft           = "../../../../examples/raft"
	deployedFolder = "../../../dev/e2e/deployed"
	shop           = "../../../../examples/shop"
	starts         = "testdata/starts"
)

// buildTestRun returns a run of a test without delays and without faults.
func buildTestRun(t *testing.T, folder, test string) Run {
	t.Helper()
	folder, err := filepath.Abs(folder)
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), folder)
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	require.NoError(t, err)
	binary := filepath.Join(t.TempDir(), "cluster.test")
	require.NoError(t, o.Build(t.Context(), folder, ".", binary))
	run := Run{
		Test: overlay.Run{
			Binary: binary, Folder: folder, Test: "^" + test + "$", Seed: 1, Timeout: 10 * time.Minute,
			Env: []string{control.TestVariable + "=1"},
		},
		Chooser: choice.NewReplayer(nil, nil), Programs: &Programs{Overlay: o, Folder: t.TempDir()},
	}
	return run
}

// measured is like buildTestRun, but also builds the programs that the test starts.
func measured(t *testing.T, folder, test string) Run {
	t.Helper()
	need.Full(t)
	run := buildTestRun(t, folder, test)
	requirePasses(t, run)
	return run
}

func requirePasses(t *testing.T, run Run) overlay.Result {
	t.Helper()
	result, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, result.Passed, "%s", result.Output)
	return result
}

// TestFiguresOfSpeed logs how fast clusters run, each run under the faults of another seed.
func TestFiguresOfSpeed(t *testing.T) {
	for _, c := range []struct{ name, folder, test string }{ // name is the number of nodes
		{"1", starts, "TestOneServer"},
		{"3", raft, "TestEntriesAreKept"},
		{"12", deployedFolder, "TestTwelveNodesLosePower"},
	} {
		t.Run(c.name, func(t *testing.T) {
			run := measured(t, c.folder, c.test)
			var virtual time.Duration
			used := measureCPU(t, func() {
				for seed := range uint64(measuredRuns) {
					run.Chooser = choice.NewSeeded(seed + 1)
					virtual += requirePasses(t, run).Virtual
				}
			})
			t.Logf("runs of %v: %.0f virtual seconds a second, %.0f a second of CPU time; %.0f runs a minute; "+
				"the host has %.0f %% of the CPU time",
				(virtual / measuredRuns).Round(time.Second), virtual.Seconds()/used.real.Seconds(),
				virtual.Seconds()/used.totalCPU().Seconds(), float64(measuredRuns)/used.real.Minutes(),
				100*used.host.Seconds()/used.totalCPU().Seconds())
		})
	}
}

// TestFiguresOfAStart logs the CPU time of a node from start to end, and of an ordinary process of its program.
func TestFiguresOfAStart(t *testing.T) {
	const nodes = 20
	run := measured(t, starts, "TestStarts")
	ordinary := filepath.Join(t.TempDir(), "server")
	require.NoError(t, exec.CommandContext(t.Context(), "go", "build", "-o", ordinary, "./"+starts).Run())
	typical := func(do func()) time.Duration {
		var times []time.Duration
		for range measuredRuns {
			times = append(times, measureCPU(t, do).totalCPU())
		}
		return median(times)
	}
	withNodes := func(n int) time.Duration {
		t.Setenv("NODES", fmt.Sprint(n))
		return typical(func() { requirePasses(t, run) })
	}
	t.Logf("a node: %v; an ordinary process: %v", (withNodes(nodes)-withNodes(0))/nodes,
		typical(func() { require.NoError(t, exec.CommandContext(t.Context(), ordinary, "-version").Run()) }))
}

// TestFiguresOfDatabases logs the median CPU time of a run with PostgreSQL, a schema, two services and two requests,
// and of the same run with 200 more tables. The two alternate in blocks, so that both meet the same machine load.
func TestFiguresOfDatabases(t *testing.T) {
	const block, runs = 5, 150
	need.Full(t)
	need.Postgres(t)
	run := measured(t, shop, "TestFixedLostUpdate")
	var all, host [2][]time.Duration
	for range runs / block {
		for i, test := range []string{"^TestFixedLostUpdate$", "^TestLargeSchema$"} {
			run.Test.Test = test
			for range block {
				used := measureCPU(t, func() { requirePasses(t, run) })
				all[i], host[i] = append(all[i], used.totalCPU()), append(host[i], used.host)
			}
		}
	}
	small, large := median(all[0]), median(all[1])
	t.Logf("a run: %v, of which the host has %v; with 200 more tables: %v (%+.0f %%), of which the host has %v",
		small, median(host[0]), large, 100*(large-small).Seconds()/small.Seconds(), median(host[1]))
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}

// cost is the real time that something has taken, and the CPU time of this process and of its children.
type cost struct{ real, host, nodes time.Duration }

func (c cost) totalCPU() time.Duration { return c.host + c.nodes }

func measureCPU(t *testing.T, do func()) cost {
	t.Helper()
	used := func(who int) time.Duration {
		var usage syscall.Rusage
		require.NoError(t, syscall.Getrusage(who, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	began, host, nodes := time.Now(), used(syscall.RUSAGE_SELF), used(syscall.RUSAGE_CHILDREN)
	do()
	return cost{time.Since(began), used(syscall.RUSAGE_SELF) - host, used(syscall.RUSAGE_CHILDREN) - nodes}
}
