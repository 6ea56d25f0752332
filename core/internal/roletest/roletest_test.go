package roletest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
)

func TestRecorderReportsPollingAndUncancelledTimeouts(t *testing.T) {
	wait := func(d time.Duration) func(core.Env) {
		return func(env core.Env) {
			signal := env.NewSignal()
			for range maxPolls + 1 {
				_ = signal.Wait(env.Context(), d)
			}
		}
	}
	for _, c := range []struct {
		task func(core.Env)
		want string
	}{
		{wait(time.Millisecond), "a task has polled 21 times in a row"},
		{wait(2 * time.Millisecond), ""},
		{func(env core.Env) { _, _ = env.WithTimeout(env.Context(), time.Second) }, "was never cancelled"},
		{func(env core.Env) { _, _ = env.WithTimeout(env.Context(), core.Forever) }, ""},
		{func(env core.Env) {
			_, cancel := env.WithTimeout(env.Context(), time.Second)
			cancel()
		}, ""},
	} {
		var recorder Recorder
		w := sim.NewWorld(sim.Config{})
		w.Workload(w.AddNode("n", func(core.Env) {}), "task", func(env core.Env) { c.task(recorder.Wrap(env, w.Now)) })
		require.Nil(t, w.Run())
		if err := recorder.CheckNoWaste(time.Minute); c.want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, c.want)
		}
	}
}
