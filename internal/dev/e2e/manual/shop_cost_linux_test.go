package manual_test

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

var beside = flag.String("shop.beside", "", "measure SerialEquivalence beside this commit")

// TestFiguresOfSerialEquivalence logs the CPU time of a run, here and at another commit. They take turns. A search of
// one run is subtracted, because it has the cost of the builds.
func TestFiguresOfSerialEquivalence(t *testing.T) {
	if *beside == "" {
		t.Skip("takes minutes; make equivalence runs it")
	}
	const rounds, tests, seeds = 7, 2, 100
	earlier := t.TempDir()
	other := exampleCopy{filepath.Join(earlier, "examples", "shop"), filepath.Join(earlier, "windtunnel")}
	printed, err := exec.Command("sh", "-c",
		`git archive "$0" | tar -x -C "$1" && go -C "$1" build -buildvcs=false -o "$2" ./cmd/windtunnel`,
		*beside, earlier, other.windtunnel).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	require.NoError(t, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)) // Processes that outlive a search count.
	search := func(s exampleCopy, seeds int) time.Duration {
		before := timeOfChildren(t)
		require.Empty(t, s.search(t, "--run=^TestFixedReady(LostUpdate|WriteSkew)$", "--seed=1",
			fmt.Sprint("--seeds=", seeds)))
		return timeOfChildren(t) - before
	}
	perRun := func(s exampleCopy) time.Duration { return (search(s, seeds) - search(s, 1)) / (tests * (seeds - 1)) }
	own := copyShop(t)
	search(own, 1) // These fill the caches.
	search(other, 1)
	var ratios []float64
	for range rounds {
		there, here := perRun(other), perRun(own)
		ratios = append(ratios, there.Seconds()/here.Seconds())
		t.Logf("a run: %v, and %v at %s", here.Round(time.Millisecond), there.Round(time.Millisecond), *beside)
	}
	slices.Sort(ratios)
	t.Logf("runs for the same CPU time: %.2f times those of %s (%.2f to %.2f)",
		ratios[rounds/2], *beside, ratios[0], ratios[rounds-1])
}

// timeOfChildren waits for all children, and returns the CPU time of those that have ended so far.
func timeOfChildren(t *testing.T) time.Duration {
	for {
		if _, err := unix.Wait4(-1, nil, 0, nil); err != nil && err != unix.EINTR {
			break
		}
	}
	var used unix.Rusage
	require.NoError(t, unix.Getrusage(unix.RUSAGE_CHILDREN, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
