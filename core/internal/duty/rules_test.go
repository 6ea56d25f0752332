package duty

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A rule is an invariant that a node checks about itself. The failure of a violated rule has the expected key, and its
// message has the values involved.
func TestABrokenRuleStatesItsValues(t *testing.T) {
	for _, c := range []struct {
		key, values string
		check       func(r *Rules, now core.Instant)
	}{
		{"invariant: kept", "j1 ends at now-1s, expected now+2s, not (none)", func(r *Rules, now core.Instant) {
			r.Fail("kept", "%s ends at %v, expected %v, not %v",
				"j1", now.Add(-time.Second), now.Add(2*time.Second), core.Instant(0))
		}},
		{"bounded", "3 jobs, expected 2", func(r *Rules, _ core.Instant) {
			r.FailAs("bounded", "few jobs", "%d jobs, expected %d", 3, 2)
		}},
		{
			"invariant: woken", "j1: expected the loop to wake within 1s, but it sleeps without a timer",
			func(r *Rules, now core.Instant) { r.AssertWakesBy(now.Add(time.Second), "woken", "j1") },
		},
		{
			"invariant: no message shows that the gate has stored this entry",
			"attempt 1 of shard 2 of j1/a: the node believes 5, but messages show at most 4",
			func(r *Rules, _ core.Instant) {
				// Evidence is what the node's messages have shown: here, that the gate has stored the entries up to 4.
				// The node's own state then claims entry 5.
				e := &Evidence{rules: r}
				claims := e.Attempt(stats.Stream{Job: "j1", Workflow: "a", Shard: 2, Attempt: 1})
				claims.Raise(HasEntry, 4)
				e.BelievesUpTo(claims, HasEntry, 5)
			},
		},
	} {
		failure := check.Execute(check.Settings{Chooser: choice.NewSeeded(1)}, func(run *check.Run) {
			w := run.World(sim.Config{})
			w.Workload(w.AddNode("node", nil), "role", func(env core.Env) {
				_ = env.Sleep(env.Context(), time.Minute)
				wake := env.NewSignal()
				r := NewRules(env.Context(), env, wake)
				r.BeforeSleep(func() { c.check(r, env.Now()) })
				_ = wake.Wait(env.Context(), core.Forever)
			})
			_ = w.Run()
		}).Failure
		require.NotNil(t, failure, c.key)
		require.Equal(t, c.key, failure.Key)
		place, values, _ := strings.Cut(failure.Message, "\n")
		require.Equal(t, c.values, values)
		require.NotContains(t, place, "rules.go", "the report names the rule's line, and not the helper's")
	}
}
