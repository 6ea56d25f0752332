package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/model"
	"github.com/windtunnel/windtunnel/sim/check"
)

// generatedInterruptions runs randomly drawn jobs while gates and managers restart and connections fail.
//
// In the scenarios of this file, InWorld says that a scenario runs only in the simulator, and Usual that it seldom
// takes rare branches. With splitsAdoptions, a manager may adopt a job in one message for each workflow.
func generatedInterruptions() *Scenario {
	return &Scenario{
		ID: "generated-interruptions", InWorld: true, Usual: true, splitsAdoptions: true,
		Line:       "gates and managers restart and connections fail, at any step of a job: that only costs time",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 2},
		Invariants: []string{invariant.Reference, invariant.Conservation},
		Sometimes: []string{
			model.Interrupted, "a restarted gate continued a job", "a manager adopted attempts", "a manager took over",
			"a change was confirmed", "a start waited for its target", "a dependent was opened",
		},
		Vary: func(s *Stage) {
			const second = time.Second
			gates := check.Draw(s.Run, "gates", gateWithDisk, gateWithDisk, replicatedGates)
			g := s.generateRecovering(gates, 500*time.Millisecond, 20*second)
			g.durations, g.extraPause = []time.Duration{2 * second, second, 4 * second, 9 * second}, second/2
			// 32 s exceeds the timeouts.
			g.submitDelay = check.Draw(s.Run, "the cluster is idle for", 0, 0, 0, 0, 32*second)
			s.mayChangeTeam(g.submitDelay + 600*time.Millisecond)
			s.Shape.Standbys = check.Draw(s.Run, "standbys", 0, 1)
			g.aimsAtMessages = check.Draw(s.Run, "faults are aimed at messages", false, false, true)
			s.aimFaults(func(label string) aimedFault {
				return aimedFault{
					kind: check.Draw(s.Run, label, gateRestart, gateRestart, stopGate, managerRestart, managerRestart,
						stopManager, cutLink, holdLink, delayClass, rejectAll, userActs),
					lasts: check.Draw(s.Run, label+" lasts", 0, 0, second, 4*second),
				}
			}, 1, 2, 2, 3)
		},
	}
}

// generatedRecovery runs randomly drawn jobs while workers fail.
func generatedRecovery() *Scenario {
	return &Scenario{
		ID: "generated-recovery", InWorld: true, Usual: true, splitsAdoptions: true,
		Line: "workers crash, leave or are cut off at any step of a job, and other roles restart meanwhile: " +
			"others run the rest, and all that can be known is counted",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 1},
		Invariants: []string{invariant.Reference, invariant.Conservation, invariant.NoStrayLoad},
		Sometimes: []string{
			model.WorkersFailed, "a successor was opened", "refused load was counted", "a manager adopted attempts",
			"a worker that leaves handed its load over", "a job was CANCELLED", "a job was FAILED",
		},
		Vary: func(s *Stage) {
			const second, silence = time.Second, 3 * time.Second
			g := s.generateRecovering(gateWithDisk, 300*time.Millisecond, silence)
			g.durations, g.extraPause = []time.Duration{12 * second, 12 * second, 2 * second}, second
			s.Shape.Datacenters, s.Shape.Clients = min(s.Shape.Datacenters, 2), min(s.Shape.Clients, 2)
			s.Shape.Worker = chainWorker(s.Shape.Worker, func(_ *Stage, c *worker.Config) { c.StopWithin = 2 * second })
			kinds := []faultName{workerRestart, stopWorker, isolateWorker}
			s.aimFaults(func(label string) aimedFault {
				f := aimedFault{kind: check.Draw(s.Run, label, kinds...)}
				kinds = []faultName{
					userActs, userActs, workerRestart, stopWorker, managerRestart, managerRestart, gateRestart,
				}
				switch f.kind {
				case isolateWorker:
					f.lasts = check.Draw(s.Run, label+" lasts", 4*second, silence)
				case stopWorker, workerRestart:
					f.lasts = check.Draw(s.Run, label+" lasts", 0, second, neverHealed, neverHealed)
				default:
					kinds = kinds[:4] // no second manager or gate crash, after which all workers might stop
				}
				return f
			}, 1, 2, 2, 3)
		},
	}
}

// generatedSuccessors is like generatedRecovery, but aims its faults at the few milliseconds in which an attempt gets
// its successor.
func generatedSuccessors() *Scenario {
	return &Scenario{
		ID: "generated-successors", InWorld: true, Usual: true,
		Line:       "a manager or the gate crashes, or a client acts, while an attempt is closed and replaced",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 1},
		Invariants: []string{invariant.Reference, invariant.RestoredAsStored},
		Sometimes:  []string{model.WorkersFailed, "a successor was opened", "a manager adopted attempts"},
		Vary: func(s *Stage) {
			const second, silence = time.Second, 3 * time.Second
			g := s.generateRecovering(gateWithDisk, 300*time.Millisecond, silence)
			g.durations = []time.Duration{9 * second, 9 * second, 2 * second}
			g.extraPause, g.jobCounts = second, []int{1}
			s.Shape.Datacenters, s.Shape.Workers, s.Shape.Clients = 1, 2, 1
			s.Shape.Worker = chainWorker(s.Shape.Worker, func(_ *Stage, c *worker.Config) { c.StopWithin = 2 * second })
			kinds := []faultName{workerRestart, workerRestart, stopWorker}
			s.aimFaults(func(label string) aimedFault {
				f := aimedFault{kind: check.Draw(s.Run, label, kinds...)}
				if f.kind == workerRestart || f.kind == stopWorker {
					f.lasts = check.Draw(s.Run, label+" lasts", neverHealed, 0, second)
				}
				kinds = []faultName{managerRestart, managerRestart, gateRestart, userActs, userActs}
				g.moments = slices.Repeat([]moment{momentOf[fact.StreamClosed]("an attempt is closed")}, 40)
				return f
			}, 2)
		},
	}
}

// generatedQueue runs randomly drawn jobs that have to wait for each other in the gate's queue.
func generatedQueue() *Scenario {
	return &Scenario{
		ID: "generated-queue", InWorld: true, Usual: true,
		Line:       "many short jobs compete for cores and targets, also across a restart: each starts in its turn",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 2},
		Invariants: []string{invariant.Reference, invariant.InTurn},
		Sometimes: []string{
			model.CalmRun, model.Interrupted, "a start waited for its turn", "a start waited for its target",
			"a start overtook an earlier one",
		},
		Vary: func(s *Stage) {
			const second = time.Second
			g := s.generateRecovering(gateWithDisk, 500*time.Millisecond, 20*second)
			s.Shape.Datacenters, s.Shape.Workers, s.Shape.Cores = 2, 1, min(s.Shape.Cores, 2)
			s.Shape.Clients = min(s.Shape.Clients, 2)
			g.restrictJobs, g.jobCounts = (*generate.Jobs).Compete, []int{4}
			g.submitDelay, g.extraPause = 3*second, second
			g.durations, g.margins = []time.Duration{second, 2 * second}, []time.Duration{4 * second}
			s.aimFaults(func(label string) aimedFault {
				return aimedFault{kind: check.Draw(s.Run, label, gateRestart, managerRestart)}
			}, 0, 1)
		},
	}
}

// generateRecovering is like generate, but for a cluster that retries quickly, and whose jobs have time for retries.
// heartbeat is the workers' heartbeat interval, and silence is how long they run load without a response.
func (s *Stage) generateRecovering(gates string, heartbeat, silence time.Duration) *generatedRun {
	g := s.generate(gates)
	g.restrictJobs, g.margins = (*generate.Jobs).MostlyComplete, []time.Duration{40 * time.Second}
	g.recovers = true
	s.audit.Model.ExpectRecovery()
	s.setRetention(time.Minute)
	s.retryQuickly(heartbeat, silence)
	return g
}

// quickTimeout is the timeout of a call in a cluster that retries quickly.
const quickTimeout = 500 * time.Millisecond

// retryQuickly shortens all retries, so that the cluster settles in 3.2 s.
func (s *Stage) retryQuickly(heartbeat, silence time.Duration) {
	const timeout, retry = quickTimeout, 300 * time.Millisecond
	g, shape := s.generated, &s.Shape
	shape.Gate = chainGate(shape.Gate, func(c *gate.Config) {
		c.DispatchTimeout, c.DispatchTries, c.PushTimeout = timeout, 100, timeout
		c.RetryFirst, c.RetryLongest, c.QueueWait = retry, retry, time.Minute
	})
	shape.Manager = chainChanges(shape.Manager, func(_ *Stage, _ int, c *manager.Config) {
		c.Heartbeat, c.Suspected, c.Dead, c.Grace = heartbeat, 3*heartbeat, silence, 0
		c.CallTimeout, c.RetryMost = timeout, retry
		// Only aimed faults overload a manager; g.faults is set if a script injects the faults instead. ExtraFill, from
		// 0 to 1, adds to the manager's backpressure.
		if g.faults == nil {
			c.ExtraFill = func() float64 { return float64(min(g.overloads, 1)) }
		}
	})
	shape.Worker = chainWorker(shape.Worker, func(_ *Stage, c *worker.Config) {
		c.Heartbeat, c.Dead, c.Grace, c.CallTimeout, c.RetryMost = heartbeat, silence, 0, timeout, retry
	})
	generated := shape.Client
	shape.Client = func(c *client.Config) {
		if generated != nil {
			generated(c)
		}
		c.CallTimeout, c.RetryMost, c.Silence, c.SubmitTries = time.Second, retry, time.Second, 15
	}
}
