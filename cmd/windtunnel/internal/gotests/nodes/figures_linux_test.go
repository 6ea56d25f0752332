package nodes

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

var (
	figures = flag.Bool("figures", false, "measure clusters for benchmarks/README.md; compiles the standard library")
	runs    = flag.Int("runs", 10, "how often one seed is run")
)

// beats returns a run of testdata/beats.
func beats(t *testing.T) overlay.Run {
	t.Helper()
	if !*figures {
		t.Skip("compiles the standard library; make clusters runs it")
	}
	root, err := filepath.Abs("../../../../..")
	require.NoError(t, err)
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS("testdata/beats")))
	workspace := fmt.Sprintf("go 1.26.0\n\nuse .\n\nuse %q\n", root)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "go.work"), []byte(workspace), 0o600))
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), folder)
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	require.NoError(t, err)
	binary := filepath.Join(t.TempDir(), "beats.test")
	require.NoError(t, o.Build(t.Context(), folder, ".", binary))
	return overlay.Run{Binary: binary, Folder: folder, Test: "^TestBeats$", Seed: 1, Timeout: time.Minute}
}

// TestFigures logs how fast clusters run, and requires that one seed gives one run.
func TestFigures(t *testing.T) {
	test := beats(t)
	process := cost{}
	for range *runs {
		process.measure(t, func() { require.NoError(t, exec.Command(test.Binary, "-test.run=^$").Run()) })
	}
	none := clusters(t, test, 0, 0)
	three := clusters(t, test, 3, 0)
	t.Logf("processor time of a node from start to end: %v; of an ordinary process of the same program: %v",
		(three.median()-none.median())/3, process.median())
	for _, c := range []struct{ nodes, seconds int }{{1, 300}, {3, 300}, {12, 60}} {
		ran := clusters(t, test, c.nodes, c.seconds)
		per := func(used time.Duration) float64 { return float64(c.seconds) / used.Seconds() }
		t.Logf("%d nodes: %.0f virtual seconds a second of processor time, %.0f a second; one hash in %d runs",
			c.nodes, per(ran.median()), per(ran.real[len(ran.real)/2]), *runs)
	}
}

// clusters runs nodes for some seconds of virtual time, several times with one seed.
func clusters(t *testing.T, test overlay.Run, nodes, seconds int) (c cost) {
	t.Helper()
	test.Env = []string{"WINDTUNNEL_CLUSTER=1", fmt.Sprint("NODES=", nodes), fmt.Sprint("SECONDS=", seconds)}
	hash := uint64(0)
	for i := range *runs {
		c.measure(t, func() {
			result, err := Run{Test: test, Chooser: choice.NewSeeded(1)}.Start(t.Context())
			require.NoError(t, err)
			require.True(t, result.Passed, "%s", result.Output)
			if i == 0 {
				hash = result.Hash
			}
			require.Equal(t, hash, result.Hash, "run %d", i)
		})
	}
	return c
}

// cost has what something took, several times: sorted.
type cost struct{ real, processor []time.Duration }

func (c *cost) measure(t *testing.T, do func()) {
	t.Helper()
	began, used := time.Now(), usedByAll(t)
	do()
	c.real = append(c.real, time.Since(began))
	c.processor = append(c.processor, usedByAll(t)-used)
	slices.Sort(c.real)
	slices.Sort(c.processor)
}

func (c *cost) median() time.Duration { return c.processor[len(c.processor)/2] }

// usedByAll returns the processor time of this process and of those that it has started and that have ended.
func usedByAll(t *testing.T) (used time.Duration) {
	t.Helper()
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		require.NoError(t, syscall.Getrusage(who, &usage))
		used += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return used
}
