package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/harness"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/model"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// The other generated scenarios leave the cluster ample time and memory, and heal every fault soon. The scenarios of
// this file draw tight deadlines, small buffers and long outages.
func generatedTightDeadlines() *Scenario {
	return &Scenario{
		ID: "generated-tight-deadlines", InWorld: true, Usual: true,
		Line:       "short jobs compete, with waits and margins of less than a heartbeat: none is cut short for a wait",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 2},
		Invariants: []string{invariant.Reference, invariant.Liveness},
		Sometimes:  []string{model.CalmRun, "a start waited for room", "a job was COMPLETED"},
		Vary: func(s *Stage) {
			const ms = time.Millisecond
			g := s.generate(check.Draw(s.Run, "gates", oneGate, oneGate, gateWithDisk))
			s.Shape.Datacenters, s.Shape.Workers, s.Shape.Cores = 2, 1, 1
			s.Shape.Clients = min(s.Shape.Clients, 2)
			g.restrictJobs, g.jobCounts, g.extraPause = (*generate.Jobs).CompeteForCores, []int{2}, time.Second
			g.durations = []time.Duration{700 * ms, 300 * ms, 500 * ms, 900 * ms}
			// A margin is the time between the end of a job's load and its deadline.
			g.margins = []time.Duration{400 * ms, 200 * ms, 300 * ms, 800 * ms}
		},
		Body: func(s *Stage) {
			playGenerated(s)
			s.monitor()
		},
	}
}

// monitor has the reference model read the status of every gate, manager and worker a few times, as an operator would.
// A client lists the jobs whenever a queued job begins to start.
func (s *Stage) monitor() {
	s.watch(func(o sim.Observation) {
		if f, is := o.Event.(fact.StartBegan); is {
			s.World.After(0, "list", func() { s.generated.actNow("the turn of "+f.Job, listJobs) })
		}
	})
	for _, node := range s.World.Nodes() {
		s.Host.Workload(node.Name(), "monitor", func(env core.Env) {
			for range 3 {
				s.sleep(env, 1100*time.Millisecond)
				s.audit.Model.Monitor(node.Name(), harness.Shown(s.cluster.Roles()[node.Name()]))
			}
		})
	}
}

func generatedSmallBuffers() *Scenario {
	return &Scenario{
		ID: "generated-small-buffers", InWorld: true, Usual: true,
		Line: "all buffers have their smallest sizes, and fill up during interruptions: " +
			"entries are merged and pushes dropped, but results have every measurement",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 2},
		Invariants: []string{invariant.Reference, invariant.Conservation, invariant.RestoredAsStored},
		Sometimes:  []string{model.Interrupted, "a restarted gate continued a job", "a manager adopted attempts"},
		Vary: func(s *Stage) {
			const second = time.Second
			g := s.generateRecovering(gateWithDisk, 500*time.Millisecond, 20*second)
			g.durations, g.extraPause, g.jobCounts = []time.Duration{6 * second, 4 * second}, second/2, []int{1, 2}
			s.Shape.Datacenters, s.Shape.Clients = min(s.Shape.Datacenters, 2), min(s.Shape.Clients, 2)
			s.shrinkBuffers()
			s.audit.Model.MeasureDetails()
			g.rereads = check.Draw(s.Run, "clients read their jobs again", false, true)
			s.aimFaults(func(label string) aimedFault {
				return aimedFault{
					kind:  check.Draw(s.Run, label, rejectAll, rejectAll, gateRestart, managerRestart, holdLink),
					lasts: check.Draw(s.Run, label+" lasts", 5*second, 3*second, 8*second),
				}
			}, 1, 2)
		},
	}
}

// shrinkBuffers gives the buffers of all roles the smallest sizes that are allowed.
func (s *Stage) shrinkBuffers() {
	shape := &s.Shape
	shape.Gate = chainGate(shape.Gate, func(c *gate.Config) { c.JobQueue, c.ReplayLog = 16, 16 })
	shape.Manager = chainChanges(shape.Manager, func(_ *Stage, _ int, c *manager.Config) { c.RelayBuffer = 256 })
	shape.Worker = chainWorker(shape.Worker, func(_ *Stage, c *worker.Config) { c.Buffer = 2 })
	generated := shape.Client
	shape.Client = func(c *client.Config) {
		generated(c)
		c.Windows = 64
	}
}

func generatedFailovers() *Scenario {
	return &Scenario{
		ID: "generated-failovers", InWorld: true, Usual: true,
		Line:       "clients submit jobs at any step of a failover: these run as they would have before it",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 1},
		Invariants: []string{invariant.Reference, invariant.RestoredAsStored},
		Sometimes:  []string{model.Interrupted, "a restarted gate continued a job"},
		Vary: func(s *Stage) {
			const second = time.Second
			g := s.generateRecovering(check.Draw(s.Run, "gates", gateWithDisk, replicatedGates), second, 20*second)
			s.Shape.Datacenters, s.Shape.Workers, s.Shape.Clients = max(s.Shape.Datacenters, 2), 1, 1
			g.restrictJobs, g.jobCounts, g.extraPause = (*generate.Jobs).Compete, []int{1}, second
			g.durations = []time.Duration{second}
			g.submitDelay = check.Draw(s.Run, "the cluster is idle for", 0, 6*second)
			s.aimFaults(func(label string) aimedFault {
				return aimedFault{
					kind:  check.Draw(s.Run, label, gateRestart, gateRestart, stopGate, managerRestart),
					lasts: check.Draw(s.Run, label+" lasts", 0, second),
				}
			}, 1, 2)
			s.submitDuringFailovers()
			g.keysOutliveJobs = check.Draw(s.Run, "keys outlive their jobs", false, true)
			if g.keysOutliveJobs {
				s.Shape.Gate = chainGate(s.Shape.Gate, func(c *gate.Config) {
					c.Retention, c.KeyMemory = 6*second, time.Hour
				})
			}
		},
	}
}

func generatedLongOutages() *Scenario {
	return &Scenario{
		ID: "generated-long-outages", InWorld: true, Usual: true,
		Line: "managers are overloaded, and managers, workers and gates fail for good at any step of a job: " +
			"no node that is left waits for them for ever",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 1},
		Invariants: []string{invariant.StatesEnd, invariant.Liveness},
		Sometimes:  []string{"the level rose to REJECT", "the level fell from REJECT", "a manager took over"},
		Vary: func(s *Stage) {
			const second = time.Second
			gates := check.Draw(s.Run, "gates", oneGate, gateWithDisk, replicatedGates)
			g := s.generate(gates)
			s.Shape.Datacenters, s.Shape.Workers, s.Shape.Clients = min(s.Shape.Datacenters, 2), 1, 1
			s.Shape.Standbys = check.Draw(s.Run, "standbys", 0, 0, 1)
			g.restrictJobs, g.jobCounts, g.extraPause = (*generate.Jobs).MostlyComplete, []int{1}, second
			g.durations = []time.Duration{6 * second}
			s.Shape.Manager = func(s *Stage, dc int, c *manager.Config) {
				c.ExtraFill = s.pressure("pressure on "+topo.Manager(dc), 6)
			}
			// Moments are further kinds of facts at which a fault may be aimed.
			g.moments = slices.Repeat([]moment{momentOf[fact.Level]("a level changes")}, 10)
			s.drawLastRelease()
			kinds := []faultName{managerRestart, managerRestart, managerRestart, stopManager, workerRestart}
			if gates == replicatedGates {
				kinds = append(kinds, gateRestart)
			}
			s.aimFaults(func(label string) aimedFault {
				return aimedFault{kind: check.Draw(s.Run, label, kinds...), lasts: neverHealed}
			}, 1, 2)
		},
	}
}
