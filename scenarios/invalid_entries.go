package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim/check"
)

// rogueEntries is the scenario that finds the mutant testdata/mutants/F3-malformed-ends-the-task.txtar. The rogue is a
// Byzantine manager with a datacenter of its own: the gate dispatches to it, and it owns one stream of each job.
// Between valid entries it sends every kind of invalid entry. In half of the runs it also breaks the protocol of its
// own stream, at a random moment. It refuses the third job.
func rogueEntries() *Scenario {
	return &Scenario{
		ID: "rogue-entries", Family: "message limits",
		Line: "a peer sends entries that are malformed, out of order, " +
			"or of streams that are unknown or not its own: no entries of other nodes are lost",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 1, Cores: 4},
		Invariants: []string{invariant.Conservation, invariant.Once, invariant.TerminalState, invariant.Liveness},
		Sometimes: []string{ // the coverage states that the scenario must reach
			"a malformed entry was refused", "an entry of an unknown stream was refused",
			"an entry of a foreign worker was refused", "an entry came before its turn",
			"an entry was applied after the end", "the rogue was in order to its end",
		},
		Vary: (*Stage).drawLedger,
		Body: func(s *Stage) {
			s.bootByzantineManager(check.Draw(s.Run, "the rogue breaks its streams", false, true))
			s.Client(0, func(env core.Env, c *client.Client) {
				specs := []protocol.JobSpec{s.job("j-1", 60, 2*time.Second), s.job("j-2", 30, 3*time.Second)}
				for i := range specs {
					specs[i].Datacenters = append(specs[i].Datacenters, byzantineDatacenter)
					specs[i].ResultWait = time.Second
				}
				refused := s.twoWorkflows("j-3")
				refused.Workflows[0].Name, refused.Workflows[1].Name = "invalid", "busy"
				refused.Datacenters, refused.QueueWait = []string{byzantineDatacenter}, 4*time.Second
				s.runTogether(env, c, append(specs, refused))
				s.mayRestartGate(env, c)
				s.waitForJobCleanup(env)
			})
		},
	}
}
