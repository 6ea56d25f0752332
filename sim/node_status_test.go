package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestNodeListsItsLivingTasks(t *testing.T) {
	runOnOneNode(t, 1, func(w *World, env core.Env) {
		n := w.Node("n")
		require.True(t, n.HasTasks())
		stay := core.NewLatch(env)
		env.Go("job/b", func() { _ = stay.Wait(env.Context(), core.Forever) })
		env.Go("job/a", func() { _ = env.Sleep(env.Context(), ms) })
		require.Equal(t, []string{"boot", "job/a", "job/b", "main"}, n.Tasks())
		_ = env.Sleep(env.Context(), 2*ms)
		require.Equal(t, []string{"job/b", "main"}, n.Tasks())
		stay.Open()
	})
}

func TestNodeThatIsDownHasNoTasks(t *testing.T) {
	runOnOneNode(t, 1, func(w *World, env core.Env) {
		other := w.AddNode("other", func(env core.Env) { _ = env.Sleep(env.Context(), time.Hour) })
		require.NoError(t, env.Sleep(env.Context(), ms))
		require.True(t, other.HasTasks())
		other.Crash()
		require.False(t, other.HasTasks())
		require.Empty(t, other.Tasks())
	})
}

func TestDelayedCountsPausesAndStalls(t *testing.T) {
	w := NewWorld(Config{Stalls: Quiet()}) // no task is stalled
	n := w.AddNode("n", idleNode)
	w.Workload(w.AddNode("clock", idleNode), "main", func(env core.Env) {
		wait := func(d time.Duration) { _ = env.Sleep(env.Context(), d) }
		wait(ms)
		require.Zero(t, n.Delayed())
		n.Pause()
		wait(3 * ms)
		require.Equal(t, 3*ms, n.Delayed())
		n.Resume()
		wait(ms)
		require.Equal(t, 3*ms, n.Delayed())

		signal := n.env.NewSignal()
		ended := false
		n.SetStalls(StallWeights{0, 0, 0, 1, 0}) // always 10 ms
		n.env.Go("late", func() {
			_ = n.env.Sleep(n.env.Context(), 5*ms)
			_ = signal.Wait(n.env.Context(), core.Forever)
			ended = true
		})
		wait(30 * ms) // the task's start and its timer were each stalled by 10 ms
		require.Equal(t, 23*ms, n.Delayed())
		signal.Notify()
		wait(11 * ms)
		require.True(t, ended)
		require.Equal(t, 33*ms, n.Delayed())

		n.SetStalls(Quiet())
		n.env.Go("late when its node is paused", func() {
			n.SetStalls(StallWeights{0, 0, 0, 1, 0})
			_ = n.env.Sleep(n.env.Context(), ms)
		})
		wait(5 * ms)
		n.Pause()
		wait(20 * ms)
		n.SetStalls(Quiet())
		n.Resume()
		wait(ms)
		require.Equal(t, 57*ms, n.Delayed())
	})
	mustRun(t, w)
}

func TestCausesAreKnownDuringTheRun(t *testing.T) {
	runOnOneNode(t, 3, func(w *World, env core.Env) {
		w.RememberCauses(1000)
		signal := env.NewSignal()
		ring, notified := uint64(0), uint64(0)
		w.Observe(func(o Observation) {
			if o.Event == textEvent("ring") {
				ring, _ = w.Cause(o.ID)
			} else {
				notified, _ = w.Cause(o.ID)
			}
		})
		env.Go("ringer", func() {
			env.Note(textEvent("ring"))
			signal.Notify()
		})
		_ = signal.Wait(env.Context(), core.Forever)
		env.Note(textEvent("rung"))
		cause, lane := w.Cause(notified)
		require.Equal(t, ring, cause, "the notifying step is the cause of the step that it woke")
		require.Equal(t, "n/main", lane)
		for _, e := range w.Trace() {
			if e.Kind == trace.Step && e.ID >= ring {
				cause, lane = w.Cause(e.ID)
				require.Equal(t, e.Cause, cause)
				require.Equal(t, e.Lane, lane)
			}
		}
		cause, lane = w.Cause(w.Events() + 1)
		require.Zero(t, cause)
		require.Empty(t, lane)
	})
}

func TestFaultsEndIsAfterTheLastEpisode(t *testing.T) {
	w := NewWorld(Config{})
	w.Workload(w.AddNode("a", idleNode), "main", func(env core.Env) {
		_ = env.Sleep(env.Context(), time.Minute)
	})
	w.AddNode("b", idleNode)
	require.Zero(t, w.FaultsEnd())
	require.NoError(t, w.Inject(Faults{NoSwarm: true, StartAfter: time.Second, Until: 21 * time.Second}))
	require.Greater(t, w.FaultsEnd(), time.Second)
	require.LessOrEqual(t, w.FaultsEnd(), 21*time.Second)
	mustRun(t, w)
}

func TestAStallWithoutWeightNeverHappens(t *testing.T) {
	for level, want := range map[int]time.Duration{3: 10 * ms, 4: 0} {
		chooser := choice.NewReplayer(map[string]int{"stall n#0/boot 0": level}, nil)
		w := NewWorld(Config{Stalls: StallWeights{1, 0, 0, 1, 0}, Chooser: chooser})
		n := w.AddNode("n", idleNode)
		w.Workload(w.AddNode("clock", nil), "main", func(env core.Env) { _ = env.Sleep(env.Context(), time.Second) })
		w.Run()
		require.Empty(t, chooser.NeverAsked())
		require.Equal(t, want, n.Delayed())
	}
}
