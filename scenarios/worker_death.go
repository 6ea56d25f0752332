package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// workerDeath returns the scenarios of workers that are lost, and of their replacements.
//
// In a Scenario, Line is a one-line description, Aim narrows the targets of faults, and Sometimes lists the coverage
// states that some run must reach. The invariant Conservation requires that each request that reached the target is
// accounted for, Once that no entry is applied twice, and Reference that the results agree with a reference model.
func workerDeath() []*Scenario {
	return []*Scenario{
		workerDies(), workerCutOff(), deathInMidRun(), successorsDie(), suspectedAndBack(), lostPolicies(),
		sameNameTwice(),
	}
}

// shortTimeoutShape returns a cluster of one datacenter with short timeouts.
func shortTimeoutShape(workers int, cores uint32) Shape {
	return Shape{
		Datacenters: 1, Workers: workers, Clients: 1, Cores: cores, Manager: shortTimeouts, Worker: shortWorkerTimeouts,
	}
}

// oneJob returns a scenario body that runs one job, and then waits until the cluster has removed the job's state.
// change, unless it is nil, edits the job first.
func oneJob(rate uint64, duration time.Duration, change func(*Stage, *protocol.JobSpec)) func(*Stage) {
	return func(s *Stage) {
		s.Client(0, func(env core.Env, c *client.Client) {
			spec := s.job("j", rate, duration)
			spec.ResultWait = 30 * time.Second
			if change != nil {
				change(s, &spec)
			}
			s.runTogether(env, c, []protocol.JobSpec{spec})
			s.waitForJobCleanup(env)
		})
	}
}

func deathInMidRun() *Scenario {
	return &Scenario{
		ID: "death-in-mid-run", Family: "worker death",
		Line: "a worker crashes while it sends load, and another one runs the remainder: " +
			"nothing counts twice, and nothing acknowledged is lost",
		Shape:      shortTimeoutShape(3, 2),
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultCrashForGood},
		FaultsFrom: 1500 * time.Millisecond, FaultsUntil: 5 * time.Second,
		Aim: func(f *sim.Faults) { f.Intensity = 2 },
		Invariants: []string{
			invariant.Conservation, invariant.NoStrayLoad, invariant.Once, invariant.Capacity, invariant.Liveness,
		},
		Sometimes: []string{"a successor was opened", "a job was COMPLETED"},
		Body:      oneJob(30, 10*time.Second, nil),
	}
}

func successorsDie() *Scenario {
	return &Scenario{
		ID: "successors-die", Family: "worker death",
		Line: "workers crash one after another, successors among them, so that a shard has a third attempt: " +
			"all load is accounted for",
		Shape:      shortTimeoutShape(3, 2),
		Faults:     []sim.FaultKind{sim.FaultCrash},
		FaultsFrom: 800 * time.Millisecond, FaultsUntil: 12 * time.Second,
		Aim:        func(f *sim.Faults) { f.Intensity = 8 },
		Invariants: []string{invariant.Conservation, invariant.NoStrayLoad, invariant.Capacity, invariant.Liveness},
		Sometimes:  []string{"a successor had a successor", "a job was COMPLETED"},
		Body:       oneJob(20, 16*time.Second, nil),
	}
}

func suspectedAndBack() *Scenario {
	return &Scenario{
		ID: "suspected-and-back", Family: "worker death",
		Line: "workers stall for about as long as allowed, while wall clocks jump: " +
			"those back in time continue, and no other worker has begun their load",
		Shape: shortTimeoutShape(3, 2),
		Faults: []sim.FaultKind{
			sim.FaultPause, sim.FaultPartitionPartial, sim.FaultSlowCPU, sim.FaultWallJump,
		},
		FaultsFrom: time.Second, FaultsUntil: 7 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Worker(0, 0), topo.Worker(0, 1), topo.Worker(0, 2))
			f.Nodes[sim.FaultWallJump] = append([]string{topo.Manager(0)}, f.Nodes[sim.FaultPause]...)
			f.Intensity = 4
		},
		Invariants: []string{invariant.NoStrayLoad, invariant.Conservation, invariant.Capacity, invariant.Liveness},
		Sometimes: []string{
			"a suspected worker came back", "a worker was thought dead", "a successor was opened",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				// The job "rare" has so low a rate that none of its arrivals may be due while a worker is cut off.
				s.runTogether(env, c, []protocol.JobSpec{
					s.job("j", 20, 10*time.Second), s.job("rare", 1, 12*time.Second),
				})
				s.waitForJobCleanup(env)
			})
		},
	}
}

func lostPolicies() *Scenario {
	return &Scenario{
		ID: "lost-worker-policies", Family: "worker death",
		Line: "workers are lost, and each job's policy is applied: " +
			"another worker runs the remainder, the remainder is not sent, or the job fails",
		Shape: Shape{
			Datacenters: 2, Workers: 2, Clients: 1, Cores: 3, Manager: shortTimeouts, Worker: shortWorkerTimeouts,
		},
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultCrashForGood},
		FaultsFrom: time.Second, FaultsUntil: 4 * time.Second,
		Invariants: []string{
			invariant.Conservation, invariant.NoStrayLoad, invariant.TerminalState, invariant.Liveness,
			invariant.OneOutcome,
		},
		Sometimes: []string{
			"a job was FAILED", "a job was COMPLETED", "a successor was opened", "a stream was closed",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				var specs []protocol.JobSpec
				for policy := protocol.LostRedispatch; policy.Known(); policy++ {
					spec := s.job(policy.String(), 20, 6*time.Second)
					spec.LostWorkers = policy
					spec.AcceptLost = check.Draw(s.Run, spec.Name+" accepts", false, true)
					specs = append(specs, spec)
				}
				s.runTogether(env, c, specs)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// sameNameTwice boots a second process under the name of a running worker.
func sameNameTwice() *Scenario {
	return &Scenario{
		ID: "same-name-twice", Family: "fencing and zombies",
		Line: "a second worker registers under the name of one that runs load: " +
			"the newer one stays, the earlier one stops, and no load is sent twice",
		Shape:      shortTimeoutShape(2, 2),
		Invariants: []string{invariant.NoStrayLoad, invariant.Conservation, invariant.Capacity, invariant.Liveness},
		Sometimes:  []string{"a worker was displaced", "a successor was opened", "a job was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				spec := s.job("j", 20, 8*time.Second)
				session, err := s.submit(env, c, spec)
				if err != nil {
					return
				}
				s.sleep(env, check.Draw(s.Run, "the other boots after", 2*time.Second, 100*time.Millisecond))
				s.Host.Boot("w-other", func(env core.Env) {
					s.cluster.RunWorker(env, 0, "w-other", topo.Worker(0, 0))
				})
				// The two workers get one peer name, as if they had one configuration. Responses are routed by
				// connection, not by name, so they must still reach the right worker.
				if s.World != nil {
					s.World.SetPeerName(s.World.Node("w-other"), topo.Worker(0, 0))
				}
				s.await(env, session, maxJobWait)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// workerDies crashes workers before they acknowledge the dispatch, while they run, and after their last entry.
func workerDies() *Scenario {
	return &Scenario{
		ID: "worker-dies", Family: "worker death",
		Line: "workers crash at any moment of a job, and restart under the same name or not at all: " +
			"all load is accounted for, with the causes of failures",
		Shape: Shape{
			Datacenters: 2, Workers: 2, Clients: 1, Cores: 2,
			Script: load.Script{
				Latency: 5 * time.Millisecond, Tail: 30 * time.Millisecond, Failed: 300, Unknown: 50, Unsent: 100,
			},
		},
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultCrashForGood},
		FaultsFrom: 400 * time.Millisecond, FaultsUntil: 6 * time.Second,
		Invariants: []string{
			invariant.Conservation, invariant.Reference, invariant.Capacity, invariant.NoStrayLoad, invariant.Liveness,
		},
		Sometimes: []string{"a stream was closed", "a worker was thought dead", "a job was COMPLETED"},
		Body:      twoRounds,
	}
}

// workerCutOff has workers that are up but unreachable. If that lasts for less than the sum of the timeouts Dead (until
// a silent worker counts as dead) and Grace (the extra wait before it is replaced), they continue. If it lasts longer,
// they stop by themselves, and their later reports are refused.
func workerCutOff() *Scenario {
	return &Scenario{
		ID: "worker-cut-off", Family: "fencing and zombies",
		Line: "workers are cut off, paused or slowed for longer than allowed: " +
			"they stop by themselves, and what they report on their return is refused",
		Shape: Shape{Datacenters: 2, Workers: 2, Clients: 1, Cores: 2},
		Faults: []sim.FaultKind{
			sim.FaultPartitionPartial, sim.FaultPartitionOneWay, sim.FaultPause, sim.FaultSlowCPU,
			sim.FaultSteadyDrift,
		},
		FaultsFrom: time.Second, FaultsUntil: 60 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Worker(0, 0), topo.Worker(1, 1))
			f.Intensity = 2
		},
		Invariants: []string{invariant.NoStrayLoad, invariant.Conservation, invariant.Capacity, invariant.Liveness},
		Sometimes: []string{
			"a suspected worker came back", "a worker was thought dead",
			"a worker that was cut off stopped by itself",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				spec := s.job("j", 4, 50*time.Second)
				spec.ResultWait = 40 * time.Second
				s.runTogether(env, c, []protocol.JobSpec{spec})
				s.waitUntilIdle(env, 20*time.Second+removalWait) // zombies return, and learn that they were replaced
			})
		},
	}
}

// twoRounds runs two jobs at once, and then another one that needs the cores of the first two.
func twoRounds(s *Stage) {
	s.Client(0, func(env core.Env, c *client.Client) {
		s.runTogether(env, c, []protocol.JobSpec{
			s.job("j-1", 40, 2*time.Second), s.job("j-2", 20, 4*time.Second),
		})
		s.runTogether(env, c, []protocol.JobSpec{s.job("j-3", 20, time.Second)})
		s.waitForJobCleanup(env)
	})
}
