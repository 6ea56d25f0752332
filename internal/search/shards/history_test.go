package shards

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

func TestNightlyFailureRatesArePooledWhileTheyAgree(t *testing.T) {
	const runs = 48000 // of both shards in a night
	out, last, bug := t.TempDir(), &Merged{}, sampleBugs[3]
	// Each case merges the search of one night, in which failedInShard runs fail in each of two shards. The pooled rate
	// must then have failed failures in the runs of that many nights. Merging night 3 twice changes nothing, and the
	// much lower rate of night 5 starts a new pool.
	for _, c := range []struct{ night, failedInShard, failed, nights int }{
		{2, 100, 200, 1}, {3, 90, 380, 2}, {3, 90, 380, 2}, {4, 95, 570, 3}, {5, 3, 6, 1}, {6, 2, 10, 2},
	} {
		bug.runs = c.failedInShard
		last = mergeInto(t, out, sampleNight(t, c.night, last, []sampleBug{bug})...)
		rate, latest, err := RateOf(filepath.Join(out, last.Findings[0].File))
		require.NoError(t, err)
		require.Equal(t, settings.Rate{Failed: c.failed, Runs: c.nights * runs}, rate, "night %d", c.night)
		require.Equal(t, runs, latest)
	}
}
