package role_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

const second = core.Instant(time.Second)

// The first half of the time limit is for running work to finish. The shutdown is over at the end of the second half.
func TestAShutdownHasTwoHalves(t *testing.T) {
	var stop role.Shutdown
	require.False(t, stop.Begun() || stop.HalfOver(99*second) || stop.Over(99*second))
	require.Equal(t, core.Forever, stop.UntilNext(0))
	stop.Begin(10*second, 30*time.Second)
	require.True(t, stop.Begun())
	require.False(t, stop.HalfOver(25*second-1))
	require.Equal(t, time.Duration(1), stop.UntilNext(25*second-1))
	require.True(t, stop.HalfOver(25*second))
	require.Equal(t, 15*time.Second, stop.UntilNext(25*second))
	require.False(t, stop.Over(40*second-1))
	require.True(t, stop.Over(40*second))
	stop.Begin(20*second, time.Hour)
	require.True(t, stop.Over(40*second), "a second Begin does not extend the time limit")
	var atOnce role.Shutdown
	atOnce.Begin(0, 0)
	require.True(t, atOnce.HalfOver(0) && atOnce.Over(0))
}

func TestShutdownLogsWhatItWaitsForOnEachChange(t *testing.T) {
	// says has the texts that are passed to Report, and reports has the texts that must be logged.
	for _, c := range []struct{ says, reports []string }{
		{[]string{"2 shares", "2 shares", "1 share", "", ""}, []string{"2 shares", "1 share", ""}},
		{[]string{""}, []string{""}},
	} {
		simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
			w := r.World(sim.Config{})
			var reports []string
			w.Observe(func(o sim.Observation) {
				if f, ok := o.Event.(fact.Leaving); ok {
					reports = append(reports, f.Waits)
				}
			})
			w.Workload(w.AddNode("n", func(core.Env) {}), "leaver", func(env core.Env) {
				var stop role.Shutdown
				for _, waits := range c.says {
					stop.Report(env, waits)
				}
			})
			require.Nil(r, w.Run())
			require.Equal(r, c.reports, reports)
		})
	}
}
