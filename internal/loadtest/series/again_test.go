package series

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// Live views ask for the series every second. Each call must recompute all points that have changed, and no others.
func TestPointsAreComputedAgainWhereTheyHaveChanged(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(80), Duration: 2 * time.Second}
	places := []place{{"a", "login", ""}, {"a", "buy", ""}, {"b", "login", ""}, {"b", "buy", ""}}
	for seed := range need.Of[uint64](3, 20) { // 3 seeds in a quick test run, otherwise 20
		random := rand.New(rand.NewPCG(seed, 0))
		r := New(Config{
			Window: size, Plans: map[string]load.Plan{"login": plan, "buy": plan}, Datacenters: []string{"a", "b"},
		})
		newest, failed := 0, uint64(0)
		for range 150 {
			switch random.IntN(10) {
			case 0:
				newest += random.IntN(100) // no windows arrive for a while
			case 1:
				failed += 3
				r.recordFailures(stats.Causes{{Outcome: stats.Failed, Name: "refused", Count: failed}})
			default:
				newest++
			}
			k := max(-5, newest-random.IntN(1+random.IntN(300)))
			revision := random.Uint32N(4) // each revision has all parts of the earlier revisions
			r.recordWindow(windowOf(int64(k), revision, 1+random.IntN(3), places[:revision+1]...))
			if random.IntN(3) > 0 {
				continue
			}
			seen := r.Series()
			r.points, r.width = nil, 0 // drops the cached points
			require.Equal(t, r.Series(), seen, "seed %d", seed)
		}
	}
}

func TestUnchangedPointsAreNotComputedAgain(t *testing.T) {
	r := New(Config{Window: time.Second})
	for k := range int64(MaxPoints) {
		r.recordWindow(windowOf(k, 1, 2, twoParts...))
	}
	r.Series()
	require.Less(t, testing.AllocsPerRun(5, func() {
		r.recordWindow(windowOf(MaxPoints-1, 2, 2, twoParts...))
		r.Series()
	}), 200.0, "each line of the series has %d points, too many to recompute", MaxPoints)
}
