package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// ownAuthority isolates a whole datacenter until after its load has ended.
func ownAuthority() *Scenario {
	const kept = 7 * time.Second
	return &Scenario{
		ID: "own-authority", Family: "datacenter isolation",
		Line: "a datacenter that is cut off finishes its load by itself: " +
			"its result counts, whether it arrives before or after the job's deadline",
		// With the usual retention, the job or its measurements are nearly always forgotten before the partition heals.
		Shape: Shape{
			Datacenters: 2, Workers: 2, Clients: 1, Cores: 2,
			Gate:    func(c *gate.Config) { c.Retention = kept },
			Manager: func(_ *Stage, _ int, c *manager.Config) { c.Retention = kept },
			Worker:  func(_ *Stage, c *worker.Config) { c.Retention = kept },
		},
		Faults:     []sim.FaultKind{sim.FaultPartitionPartial, sim.FaultPartition},
		FaultsFrom: time.Second, FaultsUntil: 13 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Manager(1))
			f.Intensity = 1
		},
		Invariants: []string{
			invariant.Conservation, invariant.AggregateOnce, invariant.TerminalState, invariant.Liveness,
			invariant.Once,
		},
		Sometimes: []string{
			"a result came after the end", "a job was PARTIAL", "a job was COMPLETED", "a result was revised",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				for n := range 2 {
					spec := s.job("j-"+number(n), 20, 3*time.Second)
					spec.Deadline = check.Draw(s.Run, "deadline "+number(n), 5*time.Second, 9*time.Second)
					s.runTogether(env, c, []protocol.JobSpec{spec})
				}
				s.waitForRest(env, 5*time.Second+removalWait)
			})
		},
	}
}
