package scenarios

import (
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// gateTimeout is how long a manager in these scenarios lets load run without a message from its gate.
const gateTimeout = 2 * time.Second

// gateLoss returns the scenarios in which the gate stops responding during a job, in which managers and workers have
// different timeouts, and in which two processes have the same name. In a Scenario, Aim narrows the targets of faults,
// Sometimes lists the coverage states that a suite must reach, and InWorld says that the scenario can run only in a
// simulated World. The invariant Once requires that each entry of statistics is applied only once.
func gateLoss() []*Scenario {
	return []*Scenario{gateBackInTheLastMoment(), timesDiffer(), sameName()}
}

// shortGateTimeout makes a manager with short timeouts stop load soon after the last message from its gate.
func shortGateTimeout(s *Stage, dc int, c *manager.Config) {
	shortTimeouts(s, dc, c)
	c.GateTimeout = gateTimeout
}

// gateBackInTheLastMoment pauses the gate twice, each time for about as long as load may run without a gate.
func gateBackInTheLastMoment() *Scenario {
	return &Scenario{
		ID: "gate-back-in-the-last-moment", Family: failoverFamily, InWorld: true,
		Line: "the gate hangs twice for about as long as load may run without it: " +
			"what was measured counts, the remainder runs, and new jobs complete",
		Shape: Shape{
			Datacenters: 1, Workers: 3, Clients: 1, Cores: 4, Manager: shortGateTimeout, Worker: shortWorkerTimeouts,
		},
		Invariants: []string{
			invariant.Conservation, invariant.NoStrayLoad, invariant.Once, invariant.Capacity, invariant.Liveness,
		},
		Sometimes: []string{
			"a worker that was cut off stopped by itself", "a successor was opened", "a job was COMPLETED",
		},
		Body: func(s *Stage) {
			if check.Draw(s.Run, "new load overtakes the replies to heartbeats", false, true, true) {
				s.delayHeartbeatReplies()
			}
			s.Client(0, func(env core.Env, c *client.Client) {
				session, err := s.submit(env, c, s.job("j", 30, 15*time.Second))
				if err != nil {
					return
				}
				for n := range 2 {
					s.sleep(env, time.Second)
					s.World.Node(topo.Gate).Pause()
					s.sleep(env, gateTimeout+check.Draw(s.Run, "outage "+oneBased(n)+" is longer by", 0,
						-200*time.Millisecond, 100*time.Millisecond, 200*time.Millisecond, 300*time.Millisecond,
						400*time.Millisecond, 600*time.Millisecond, 2*time.Second))
					s.World.Node(topo.Gate).Resume()
					// Tell the invariants that a node was down until now, although no fault was injected.
					s.audit.Disturbed = s.World.Now()
				}
				whole := s.job("whole", 20, 2*time.Second)
				whole.Workflows[0].Cores = 1
				s.mustComplete(env, c, []protocol.JobSpec{whole})
				s.await(env, session, maxJobWait)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// delayHeartbeatReplies delays the replies to the workers' heartbeats to just below their timeout.
func (s *Stage) delayHeartbeatReplies() {
	kinds := invariant.MessageKinds{}
	s.World.AddRule("slow replies", func(p sim.Packet) sim.Verdict {
		if strings.Contains(kinds.Of(p.Body), "of "+protocol.MethodWorkerHeartbeat) {
			return sim.DeliverAfter(shortHeartbeat * 4 / 5)
		}
		return sim.NextRule()
	})
}

// timesDiffer has workers with the default timeouts, and a manager whose timeouts change when it restarts.
func timesDiffer() *Scenario {
	return &Scenario{
		ID: "times-differ", Family: "fencing and zombies",
		Line: "a manager and its workers have different timeouts, and each restart of the manager changes its own: " +
			"no load is sent twice",
		Shape: Shape{
			Datacenters: 1, Workers: 3, Clients: 1, Cores: 2,
			Manager: func(s *Stage, dc int, c *manager.Config) {
				if s.World.Node(topo.Manager(dc)).Incarnation()%2 == 0 {
					shortTimeouts(s, dc, c)
				} else {
					// A silent worker is dead after Dead, and its attempts are given up Grace later.
					c.Dead, c.Grace = 4*time.Second, time.Second
				}
			},
		},
		Faults: []sim.FaultKind{
			sim.FaultPause, sim.FaultPartitionPartial, sim.FaultSlowCPU, sim.FaultCrash,
		},
		FaultsFrom: time.Second, FaultsUntil: 12 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Worker(0, 0), topo.Worker(0, 1), topo.Worker(0, 2))
			f.Nodes[sim.FaultCrash] = []string{topo.Manager(0)}
			f.Intensity = 4
		},
		Invariants: []string{invariant.NoStrayLoad, invariant.Conservation, invariant.Capacity, invariant.Liveness},
		Sometimes: []string{
			"a successor was opened", "a manager adopted attempts", "a worker that was cut off stopped by itself",
		},
		Body: oneJob(30, 20*time.Second, nil),
	}
}
