package scenarios

import (
	"errors"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

const shutdownFamily = "graceful shutdown under load"

// shutdown returns the scenarios of nodes whose shutdown is requested. In their names, a node that "leaves" shuts down
// gracefully. In a Scenario, Aim narrows the targets of faults, Sometimes lists the coverage states that a suite must
// reach, and InWorld says that the scenario can run only in a simulated World.
func shutdown() []*Scenario {
	return []*Scenario{
		workerLeaves(), idleWorkerLeaves(), workerLeavesWithEntries(), gateLeaves(),
		serversDrain(), clientDrains(),
	}
}

// setShortShutdown sets short shutdown times for the gate, managers and workers.
func setShortShutdown(s *Shape) {
	managers, workers := s.Manager, s.Worker
	s.Gate = func(c *gate.Config) { c.StopWithin = 6 * time.Second }
	s.Manager = func(s *Stage, dc int, c *manager.Config) {
		c.StopWithin = 3 * time.Second
		if managers != nil {
			managers(s, dc, c)
		}
	}
	s.Worker = func(s *Stage, c *worker.Config) {
		c.StopWithin = 3 * time.Second
		if workers != nil {
			workers(s, c)
		}
	}
}

// withShortShutdown returns the shape with short shutdown times.
func withShortShutdown(s Shape) Shape {
	setShortShutdown(&s)
	return s
}

func workerLeaves() *Scenario {
	return &Scenario{
		ID: "worker-leaves", Family: shutdownFamily,
		Line: "workers shut down under load: " +
			"they accept no new load, finish what is short and hand over the rest, and nothing is lost or sent twice",
		Shape:      withShortShutdown(Shape{Datacenters: 1, Workers: 3, Clients: 1, Cores: 2}),
		Faults:     []sim.FaultKind{sim.FaultStop},
		FaultsFrom: time.Second, FaultsUntil: 9 * time.Second,
		Aim: func(f *sim.Faults) {
			f.Nodes[sim.FaultStop] = []string{topo.Worker(0, 0), topo.Worker(0, 1)}
			f.Intensity = 3
		},
		Invariants: []string{
			invariant.Conservation, invariant.NoStrayLoad, invariant.Capacity, invariant.Liveness, invariant.NoResidue,
		},
		Sometimes: []string{
			"a worker that leaves handed its load over", "a successor was opened", "a node left in order",
			"a job was COMPLETED",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				s.World.Node(topo.Worker(0, 0)).DriftSteady(check.Draw(s.Run, "drift in ppm", int64(0), 45_000))
				s.runTogether(env, c, []protocol.JobSpec{
					s.job("long", 20, 10*time.Second), s.job("short", 20, time.Second),
				})
				s.runTogether(env, c, []protocol.JobSpec{s.job("next", 20, time.Second)})
				s.waitForJobCleanup(env)
			})
		},
	}
}

func idleWorkerLeaves() *Scenario {
	return &Scenario{
		ID: "idle-worker-leaves", Family: shutdownFamily, InWorld: true,
		Line: "an idle worker shuts down just before a job starts: " +
			"the job does not wait for it, and completes without a lost worker",
		// This shape does not use withShortShutdown: the worker may accept load before it learns of its shutdown, and
		// must have time to finish that load.
		Shape: Shape{Datacenters: 1, Workers: 2, Clients: 1, Cores: 2},
		Invariants: []string{
			invariant.Conservation, invariant.NoStrayLoad, invariant.Capacity, invariant.Liveness, invariant.NoResidue,
		},
		Sometimes: []string{"a node left in order", "a job was COMPLETED", "a successor was opened"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				s.sleep(env, time.Second)
				s.World.Node(topo.Worker(0, 0)).Stop()
				s.sleep(env, check.Draw(s.Run, "the job follows after", 0, time.Millisecond, time.Second))
				jobs := []protocol.JobSpec{s.job("j", 20, 2*time.Second)}
				if s.audit.TookRareBranch("worker/short-stop") { // the worker may exit before all its entries arrive
					s.runTogether(env, c, jobs)
					return
				}
				s.mustComplete(env, c, jobs)
			})
		},
	}
}

func workerLeavesWithEntries() *Scenario {
	return &Scenario{
		ID: "worker-leaves-with-entries", Family: shutdownFamily, InWorld: true,
		Line:       "a worker finishes its load and shuts down, but its last reports are lost: the job still ends",
		Shape:      withShortShutdown(Shape{Datacenters: 1, Workers: 2, Clients: 1, Cores: 2}),
		Invariants: []string{invariant.Conservation, invariant.Liveness, invariant.NoResidue},
		Sometimes:  []string{"a node that leaves waited"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				session := s.mustSubmit(env, c, s.job("j", 20, time.Second))
				s.awaitLoad(env, c, session.Job())
				s.sleep(env, check.Draw(s.Run, "it leaves after", 3*time.Second, time.Second/5, time.Second/2))
				leaving, kinds := topo.Worker(0, 0), invariant.MessageKinds{}
				s.World.AddRule("lost reports", func(p sim.Packet) sim.Verdict {
					if p.Link.From != leaving || !strings.HasPrefix(kinds.Of(p.Body), protocol.MethodReport) {
						return sim.NextRule()
					}
					// Tell the invariants that nodes were unreachable until now, although no fault was injected.
					s.audit.Disturbed = s.World.Now()
					return sim.DropPacket()
				})
				s.World.Node(leaving).Stop()
				s.await(env, session, maxJobWait)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// gateLeaves shuts down the gate once, from its script. The shutdown is not injected as a random fault, because this
// gate has no ledger, so no job survives it.
func gateLeaves() *Scenario {
	return &Scenario{
		ID: "gate-leaves", Family: shutdownFamily,
		Line: "the gate shuts down: " +
			"it refuses new jobs, gives running ones time to end, cancels the rest, and notifies their clients",
		Shape:      withShortShutdown(Shape{Datacenters: 2, Workers: 1, Clients: 2, Cores: 4}),
		Faults:     []sim.FaultKind{sim.FaultSlowLink, sim.FaultSlowCPU},
		FaultsFrom: 500 * time.Millisecond, FaultsUntil: 6 * time.Second,
		Invariants: []string{
			invariant.OneOutcome, invariant.TerminalState, invariant.Conservation, invariant.NoStrayLoad,
		},
		Sometimes: []string{
			"a node that leaves waited", "a node left in order", "a job was CANCELLED",
			"a job was COMPLETED", "a job was refused by a gate that leaves",
		},
		Body: func(s *Stage) {
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					long := s.job("long-"+oneBased(i), 20, 12*time.Second)
					short := s.job("short-"+oneBased(i), 20, time.Second)
					var sessions []*client.Session
					for _, spec := range []protocol.JobSpec{long, short} {
						if session, err := s.submit(env, c, spec); err == nil {
							sessions = append(sessions, session)
						}
					}
					if i == 0 {
						wait := check.Draw(s.Run, "the gate is stopped after", time.Second, 3*time.Second)
						s.sleep(env, wait)
						s.World.Node(topo.Gate).Stop()
						s.sleep(env, 500*time.Millisecond)
						s.refusedByLeaving(env, c)
					}
					for _, session := range sessions {
						s.awaitAny(env, session)
					}
					s.waitForJobCleanup(env)
				})
			}
		},
	}
}

// refusedByLeaving submits a job to a gate that is shutting down.
func (s *Stage) refusedByLeaving(env core.Env, c *client.Client) {
	ctx, cancel := env.WithTimeout(env.Context(), 2*time.Second)
	defer cancel()
	spec := s.job("too-late", 20, time.Second)
	if _, err := c.Submit(ctx, spec.Name, spec); errors.Is(err, rpc.Busy) {
		s.Run.Reached("a job was refused by a gate that leaves")
	}
}

// awaitAny waits for a job's result, or for the notice that the job is unknown.
func (s *Stage) awaitAny(env core.Env, session *client.Session) {
	ctx, cancel := env.WithTimeout(env.Context(), maxJobWait)
	defer cancel()
	if _, err := session.Wait(ctx); err != nil {
		env.Log().Info("no result", "job", session.Job(), "error", err)
	}
}
