package invariant

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

func TestWorkflowsStartTogetherUnlessTheyWaitForOthers(t *testing.T) {
	opens := func(workflow string, attempt uint32) fact.Opened {
		return fact.Opened{Stream: stats.Stream{Job: "j1", Workflow: workflow, Attempt: attempt}}
	}
	after := fact.DependsOn{Job: "j1", Workflow: "c", On: "a"}
	// A case has a name, the facts that a node records at times in seconds, and a part of the expected error, or "".
	timedTests{
		{"together", []action{at(1, "g1", opens("a", 1), opens("b", 1))}, ""},
		{"one waits for another", []action{at(1, "g1", after, opens("a", 1)), at(3, "g1", opens("c", 1))}, ""},
		{"one is taken over", []action{at(1, "g1", opens("a", 1)), at(3, "g1", opens("a", 2))}, ""},
		{"one is late", []action{at(1, "g1", opens("a", 1)), at(3, "g1", opens("b", 1))}, "must start with it"},
	}.test(t, newTogether)
}

// An invariant sees several gates as one, whichever of them leads.
func TestDelaysOfAnyGateAreDelaysOfTheGate(t *testing.T) {
	outcome := check.Execute(check.Settings{Name: "delays"}, func(r *check.Run) {
		s := NewAudit(r)
		s.Shape.Gates = 2
		s.World = r.World(sim.Config{Stalls: sim.Quiet()})
		for _, name := range s.Shape.GateNames() {
			s.World.AddNode(name, func(env core.Env) { _ = env.Sleep(env.Context(), core.Forever) })
		}
		s.World.Workload(s.World.AddNode("director", func(core.Env) {}), "pause", func(env core.Env) {
			second := s.World.Node(topo.GateNumber(1))
			second.Pause()
			_ = env.Sleep(env.Context(), time.Second)
			second.Resume()
			require.Equal(r, time.Second, s.timing().delayed(topo.Gate))
		})
		s.World.Run()
	})
	require.Nil(t, outcome.Failure)
}
