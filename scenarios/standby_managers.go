package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

const standbyFamily = "standby managers"

// standbyManagers returns the scenarios of datacenters with several managers, one of which leads.
func standbyManagers() []*Scenario {
	return []*Scenario{
		managersOneDies(), managersTakeTurns(), managersAtTheEnds(), managersCutOff(), managersLeave(),
		managersAndWorkersDie(), managersUnderCancel(), managersAndGateRestart(), managersDispatching(),
	}
}

// withStandbys returns a cluster whose datacenters have two managers each. Its workers keep what no gate has taken for
// longer than it takes a standby to lead.
func withStandbys(datacenters, workers int) Shape {
	return Shape{
		Datacenters: datacenters, Workers: workers, Clients: 1, Cores: 2, Standbys: 1, Worker: patientWorker,
	}
}

// onSlowDisk has the gate keep its jobs.
func onSlowDisk(s Shape) Shape {
	s.Disk = &memory.Faults{Latency: 20 * time.Millisecond}
	return s
}

// withShortStandbys returns a cluster in which a standby leads, and workers are considered dead, after little more than
// a second.
func withShortStandbys(workers int) Shape {
	shape := withStandbys(1, workers)
	shape.Worker = shortWorkerTimeouts
	shape.Manager = func(s *Stage, dc int, c *manager.Config) {
		shortTimeouts(s, dc, c)
		c.GateTimeout = 2 * time.Second
	}
	return shape
}

// allManagers returns the names of all managers of a number of datacenters with one standby each.
func allManagers(datacenters int) (names []string) {
	for dc := range datacenters {
		names = append(names, topo.Manager(dc), topo.Standby(dc, 0))
	}
	return names
}

func managersOneDies() *Scenario {
	return &Scenario{
		ID: "managers-one-dies", Family: standbyFamily, InWorld: true,
		Line: "the manager that leads a datacenter crashes for good: " +
			"a standby leads, all load runs on, and the job completes as if nothing had happened",
		Shape:      withStandbys(1, 2),
		Faults:     []sim.FaultKind{sim.FaultCrashForGood},
		FaultsFrom: 600 * time.Millisecond, FaultsUntil: 12 * time.Second,
		Aim: func(f *sim.Faults) { targetCrashes(f, topo.Manager(0)) },
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.NoStrayLoad, invariant.Once,
			invariant.Liveness,
		},
		Sometimes: []string{
			"a manager stood by", "a manager took over", "a manager adopted attempts", "a job was COMPLETED",
		},
		Body: allComplete(func(s *Stage) []protocol.JobSpec {
			return []protocol.JobSpec{s.job("j", 30, 14*time.Second)}
		}),
	}
}

func managersTakeTurns() *Scenario {
	return &Scenario{
		ID: "managers-take-turns", Family: standbyFamily,
		Line: "the managers of a datacenter crash or are paused in turn, and return: " +
			"one leads at a time, what an earlier leader still says is refused, and no load is sent twice",
		Shape:      withStandbys(1, 3),
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultPause},
		FaultsFrom: time.Second, FaultsUntil: 40 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, allManagers(1)...)
			f.Intensity = 6
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.NoStrayLoad, invariant.Once,
			invariant.Liveness,
		},
		Sometimes: []string{"a manager took over", "a manager adopted attempts", "a job was COMPLETED"},
		Body:      oneJob(20, 45*time.Second, nil),
	}
}

func managersAtTheEnds() *Scenario {
	return &Scenario{
		ID: "managers-at-the-ends", Family: standbyFamily,
		Line: "managers crash, and links are slow, around the start and the end of short jobs: " +
			"each step was done by the old leader or is done by the new one, and none twice",
		Shape:      withStandbys(1, 2),
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultSlowLink, sim.FaultHold},
		FaultsFrom: 450 * time.Millisecond, FaultsUntil: 25 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, allManagers(1)...)
			f.Intensity = 8
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.AggregateOnce, invariant.Capacity, invariant.NoResidue,
			invariant.Liveness,
		},
		Sometimes: []string{"a manager took over", "a job was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				for n := range 6 {
					spec := s.job("j-"+number(n), 30, check.Draw(s.Run, "length", time.Second, 3*time.Second))
					// Of 4. A slow link may deliver a dispatch when its manager has forgotten that the job has ended.
					// That allocates cores until the job's deadline is long over, and mustRecover needs one.
					spec.Workflows[0].Cores = 3
					s.runTogether(env, c, []protocol.JobSpec{spec})
				}
				s.mustRecover(env, c)
				s.waitForRemoval(env)
			})
		},
	}
}

func managersDispatching() *Scenario {
	return &Scenario{
		ID: "managers-dispatching", Family: standbyFamily,
		Line: "the leader crashes, leaves or is paused while jobs with several workflows are dispatched: " +
			"cores that it had allocated are not allocated twice",
		Shape:      withShortShutdown(withStandbys(2, 2)),
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultStop, sim.FaultPause},
		FaultsFrom: 450 * time.Millisecond, FaultsUntil: 20 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, allManagers(2)...)
			f.Intensity = 8
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Capacity, invariant.NoStrayLoad, invariant.Liveness,
			invariant.NoResidue,
		},
		Sometimes: []string{"a manager took over", "a manager adopted a job", "a job was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				for n := range 4 {
					spec := s.chain("j-"+number(n), 2)
					spec.Deadline = 60 * time.Second
					brief := s.job("k-"+number(n), 20, 500*time.Millisecond)
					s.runTogether(env, c, []protocol.JobSpec{spec, brief})
				}
				s.mustRecover(env, c)
				s.waitForRemoval(env)
			})
		},
	}
}

func managersCutOff() *Scenario {
	return &Scenario{
		ID: "managers-cut-off", Family: standbyFamily,
		Line: "managers are cut off from the gate, from workers or from both, also one way: " +
			"a worker follows one leader at a time, and no shard runs on two workers",
		Shape: withShortStandbys(3),
		Faults: []sim.FaultKind{
			sim.FaultPartition, sim.FaultPartitionOneWay, sim.FaultPartitionPartial, sim.FaultHalfOpen,
		},
		FaultsFrom: time.Second, FaultsUntil: 30 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, allManagers(1)...)
			f.Intensity = 6
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.NoStrayLoad, invariant.Once,
			invariant.Liveness,
		},
		Sometimes: []string{"a manager took over", "a successor was opened", "a job was COMPLETED"},
		Body:      oneJob(20, 33*time.Second, nil),
	}
}

func managersLeave() *Scenario {
	return &Scenario{
		ID: "managers-leave", Family: standbyFamily, InWorld: true,
		Line: "the managers of a datacenter are shut down and started again, one after another: " +
			"the other one leads at once, and the job completes as if nothing had happened",
		Shape:      withStandbys(1, 2),
		Faults:     []sim.FaultKind{sim.FaultStop},
		FaultsFrom: 2 * time.Second, FaultsUntil: 12 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Manager(0))
			f.Intensity = 2
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.NoStrayLoad, invariant.Liveness,
		},
		Sometimes: []string{"a manager took over", "a node left in order", "a job was COMPLETED"},
		Body: allComplete(func(s *Stage) []protocol.JobSpec {
			return []protocol.JobSpec{s.job("j", 30, 14*time.Second)}
		}),
	}
}

func managersAndWorkersDie() *Scenario {
	return &Scenario{
		ID: "managers-and-workers-die", Family: standbyFamily,
		Line: "managers and workers crash, also at the same time: " +
			"a new leader has others run the remainder, but not while an old worker may still run",
		Shape:      withShortStandbys(3),
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultPause},
		FaultsFrom: time.Second, FaultsUntil: 30 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, append(allManagers(1), topo.Worker(0, 0), topo.Worker(0, 1))...)
			f.Intensity = 8
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.NoStrayLoad, invariant.Once,
			invariant.Liveness,
		},
		Sometimes: []string{"a manager took over", "a successor was opened", "a job was COMPLETED"},
		Body:      oneJob(20, 33*time.Second, nil),
	}
}

func managersUnderCancel() *Scenario {
	return &Scenario{
		ID: "managers-under-cancel", Family: standbyFamily,
		Line: "a job is cancelled while the lead passes to another manager: " +
			"whichever of them learns of it, the load stops everywhere",
		Shape:      withStandbys(1, 2),
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultPause},
		FaultsFrom: 1500 * time.Millisecond, FaultsUntil: 15 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, allManagers(1)...)
			f.Intensity = 4
		},
		Invariants: []string{
			invariant.OneOutcome, invariant.NoStrayLoad, invariant.NoDoubleBooking, invariant.NoResidue,
		},
		Sometimes: []string{"a cancel was accepted", "a job was CANCELLED", "a manager took over"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				after := check.Draw(s.Run, "cancel after", 6*time.Second, 3*time.Second, 9*time.Second)
				s.cancelAfter(env, c, s.job("j", 20, time.Minute), after)
				s.runTogether(env, c, []protocol.JobSpec{s.job("next", 20, time.Second)})
				s.waitForStrays(env)
			})
		},
	}
}

func managersAndGateRestart() *Scenario {
	return &Scenario{
		ID: "managers-and-gate-restart", Family: standbyFamily, InWorld: true,
		Line: "a gate with a ledger and the managers crash in any order, also at the same time: " +
			"the gate knows who led, and no load is sent twice",
		Shape:      onSlowDisk(withStandbys(1, 2)),
		Faults:     []sim.FaultKind{sim.FaultCrash},
		FaultsFrom: time.Second, FaultsUntil: 25 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, append(allManagers(1), topo.Gate)...)
			f.Intensity = 6
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.Once, invariant.NoStrayLoad,
			invariant.Liveness,
		},
		Sometimes: []string{
			"a manager took over", "a restarted gate continued a job", "a job was COMPLETED",
		},
		Body: oneJob(20, 30*time.Second, nil),
	}
}
