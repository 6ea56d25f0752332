package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// crashed runs a World in which node b, with its boot task and a hundred other tasks, crashes after 5 ms. A task is
// unwound when its deferred calls have run. early is the number of unwound tasks 5 ms after the crash, and total
// returns their current number. shown returns how many visible effects the unwinding has had.
func crashed(t *testing.T, config Config) (w *World, early int, total func() int, shown func() int) {
	t.Helper()
	var unwound, visible int
	config.Stalls = Quiet() // No task is ever delayed.
	w = NewWorld(config)
	w.Observe(func(Observation) { visible++ })
	b := w.AddNode("b", func(env core.Env) {
		task := func() {
			defer func() {
				unwound++
				if recover() != nil {
					visible++
				}
			}()
			// Neither this deferred call nor the next may have an effect: their calls of env never return.
			defer func() {
				env.Note(textEvent("after the crash"))
				visible++
			}()
			defer func() {
				env.Go("child", func() { visible++ })
				visible++
			}()
			for {
				_ = env.Sleep(env.Context(), ms)
			}
		}
		for range 100 {
			env.Go("task", task)
		}
		task()
	})
	w.Workload(w.AddNode("a", nil), "main", func(env core.Env) {
		_ = env.Sleep(env.Context(), 5*ms)
		b.Crash()
		_ = env.Sleep(env.Context(), 5*ms)
		early = unwound
	})
	require.Nil(t, w.Run())
	return w, early, func() int { return unwound }, func() int { return visible }
}

func TestDeferredCallsOfACrashedNodeRunWhenTheRunIsOver(t *testing.T) {
	forEachSeed(t, 20, func(seed uint64) {
		chooser := choice.NewSeeded(seed)
		w, early, total, shown := crashed(t, Config{Chooser: chooser})
		require.Zero(t, early)
		require.Equal(t, 101, total())
		require.Zero(t, shown())
		hash := w.Hash()

		w, early, _, shown = crashed(t, Config{Chooser: chooser, UnwindCrashed: true})
		require.Equal(t, 101, early)
		require.Zero(t, shown())
		require.Equal(t, hash, w.Hash(), "the run is the same")

		w, _, total, shown = crashed(t, Config{Chooser: chooser, KeepTasks: true})
		require.Zero(t, total())
		require.Nil(t, w.Close())
		require.Equal(t, 101, total())
		require.Nil(t, w.Close(), "a second Close does nothing")
		require.Zero(t, shown())
		require.Equal(t, hash, w.Hash())
	})
}

func TestNodeStopsWhereAnObserverCrashesIt(t *testing.T) {
	disk := ""
	w := NewWorld(Config{})
	b := w.AddNode("b", func(env core.Env) {
		defer func() { disk = "closed" }()
		env.Note(textEvent("about to write"))
		disk = "written"
	})
	w.Observe(func(Observation) { b.Crash() })
	w.Workload(w.AddNode("a", nil), "main", func(env core.Env) {
		_ = env.Sleep(env.Context(), time.Second)
		require.Empty(t, disk)
	})
	require.Nil(t, w.Run())
}

func TestTasksOfCrashedNodesAreBounded(t *testing.T) {
	w := NewWorld(Config{})
	w.abandoned = make([]*task, maxAbandoned) // the tasks of crashed nodes that are not unwound yet
	w.checkAbandoned()
	require.Nil(t, w.Failure())
	w.abandoned = append(w.abandoned, nil)
	w.checkAbandoned()
	require.ErrorContains(t, w.Failure(), "100001 tasks of crashed nodes are kept until the run is over")
}
