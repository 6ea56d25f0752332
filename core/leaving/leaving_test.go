package leaving

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// noting is an environment that keeps the facts which it is given.
type noting struct {
	core.Env
	facts *[]core.Event
}

func (n noting) Note(f core.Event) { *n.facts = append(*n.facts, f) }

func TestSayReportsEachChangeOnce(t *testing.T) {
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
		w := r.World(sim.Config{})
		var facts []core.Event
		w.Workload(w.AddNode("node", nil), "leaves", func(env core.Env) {
			var progress Progress
			for _, waits := range []string{"a job", "a job", ""} {
				progress.Say(noting{env, &facts}, waits)
			}
		})
		w.Run()
		require.Equal(r, []core.Event{fact.Leaving{Waits: "a job"}, fact.Leaving{}}, facts)
	})
}
