package check_test

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// racingClients has two clients that share a counter without a lock. They call methods of check.Run and check.History
// before and after each access, which must not hide the data race.
func racingClients(config sim.Config) explore.Scenario {
	return check.Scenario("clients", func(r *check.Run) {
		w, history, count := r.World(config), r.NewHistory(), 0
		for client, name := range []string{"ann", "bob"} {
			w.Workload(w.AddNode(name, nil), "count", func(core.Env) {
				r.Reached("before")
				defer r.Reached("after")
				require.NoError(r, history.Record(client, "increment", func() (any, error) {
					count++
					return count, nil
				}))
			})
		}
		w.Run()
	})
}

func TestDataRacesAreFoundAndReplayedUnlessIgnored(t *testing.T) {
	if !detector.Built {
		t.Skip("it needs -race")
	}
	with, without := racingClients(sim.Config{DataRaces: true}), racingClients(sim.Config{IgnoreDataRaces: true})
	without.Name = "ignored"
	campaign := explore.Campaign{Scenarios: []explore.Scenario{with, without}, Base: 1, Seeds: 20, Parallel: 4}
	campaign.Collect = true // continue after the first failure
	reports, err := campaign.Explore(t.Context())
	require.NoError(t, err)
	require.Equal(t, 20, reports[0].Failed)
	require.Equal(t, 20, reports[1].Passed)
	require.Len(t, reports[0].Found, 1, "the key does not depend on the order")

	file := reports[0].Found[0].File
	replayed, err := explore.Replay(file, with.Body)
	require.NoError(t, err)
	require.Equal(t, explore.Identical, replayed.Verdict)
	_, err = explore.Replay(file, without.Body)
	require.ErrorContains(t, err, "only with -race and sim.Config.DataRaces", "removing the option is no fix")
}

// pooling returns a scenario that fails if a task gets a value that another task has put into a sync.Pool.
func pooling() explore.Scenario {
	return check.Scenario("pooling", func(r *check.Run) {
		w, pool := r.World(sim.Config{DataRaces: true}), new(sync.Pool)
		n := w.AddNode("n", nil)
		for _, name := range []string{"ann", "bob"} {
			w.Workload(n, name, func(core.Env) {
				if pool.Get() != nil {
					r.Unreachable("a value is reused", "by %s", name)
				}
				for range 30 { // With -race, a pool drops some values at random.
					pool.Put(new(int))
				}
			})
		}
		w.Run()
	})
}

func TestRaceDetectionDoesNotHideFailuresThatNeedASyncPool(t *testing.T) {
	campaign := explore.Campaign{Scenarios: []explore.Scenario{pooling()}, Base: 1, Seeds: 20, Collect: true}
	reports, err := campaign.Explore(t.Context())
	require.NoError(t, err)
	require.Len(t, reports[0].Found, 1)
	exhausted, err := explore.Exhaustive{Scenario: pooling()}.Explore(t.Context())
	require.NoError(t, err)
	require.NotNil(t, exhausted.Found)

	for _, file := range []explore.File{reports[0].Found[0].File, exhausted.Found.File} {
		replayed, err := explore.Replay(file, pooling().Body)
		require.NoError(t, err)
		require.Equal(t, explore.Identical, replayed.Verdict)
	}
}
