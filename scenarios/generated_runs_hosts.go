package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

func generatedMeasurements() *Scenario {
	return &Scenario{
		ID:         "generated-measurements",
		Line:       "a cold start, a dead step, a stalled worker or a suspended host: only the target is judged",
		Invariants: []string{invariant.TrueVerdict},
		Sometimes:  []string{"a run passed", "a run failed", "a run had no verdict"},
		Family:     generatedFamily, InWorld: true, Usual: true, Shape: userShape(), Body: playUser,
		Vary: func(s *Stage) {
			u := s.newUserRun(20 * time.Second)
			u.drawClocks()
			switch check.Draw(s.Run, "what happens", "a cold start", "logins fail", "a stall", "a suspension") {
			case "a cold start": // the last requests of the cold start time out after the warm-up has ended
				if check.Draw(s.Run, "the gate restarts under an aborting threshold", false, true) {
					u.file.Thresholds = []generate.Threshold{{Figure: generate.Errors, Limit: 1, Aborts: true}}
					u.file.WarmUp, u.file.Window = 2*time.Second, time.Second/4
					u.faults = append(u.faults, u.restartGate)
				}
				u.stallTarget(load.Stall{For: max(u.file.WarmUp-600*time.Millisecond, 0), Drops: true}, true)
			case "logins fail":
				u.failLogins()
			case "a stall":
				u.stallWorker()
			default:
				u.faults = append(u.faults, u.suspendHost)
			}
		},
	}
}

func generatedKeptStops() *Scenario {
	return &Scenario{
		ID:         "generated-kept-stops",
		Line:       "a job is stopped without a leader or with blocked output, or is paused: its load does not return",
		Invariants: []string{invariant.LoadStops, invariant.TrueVerdict},
		Sometimes:  []string{"load was stopped before the ledger had it", "a job stayed paused"},
		Family:     generatedFamily, InWorld: true, Usual: true, Shape: userShape(), Body: playUser,
		Vary: func(s *Stage) {
			switch check.Draw(s.Run, "the job is", "stopped", "paused", "stopped", "paused", "ahead of a stopped one") {
			case "stopped":
				s.newUserRun(80 * time.Second).stopWithoutLeader()
			case "paused":
				s.newUserRun(24 * time.Second).pauseForGood()
			default:
				s.newUserRun(30 * time.Second).stopWaitingJob()
			}
		},
	}
}

// failLogins gives the job two steps, and a threshold for the second one. From some time on, no user reaches it.
func (u *userRun) failLogins() {
	t := check.Draw(u.Run, "the threshold of the last step", generate.Threshold{Figure: generate.P95, Limit: 500},
		generate.Threshold{Figure: generate.Errors, Limit: 1}, generate.Threshold{Figure: generate.Requests, Limit: 5})
	t.OfLastStep = true
	u.file.HasSteps, u.file.Thresholds = true, []generate.Threshold{t}
	from := check.Draw(u.Run, "logins fail after", 1500*time.Millisecond, 7*time.Second)
	u.stallTarget(load.Stall{From: from, For: time.Hour, Drops: true}, true)
}

// stallWorker pauses the first worker, perhaps so briefly that the generator delay of the whole job does not show it.
func (u *userRun) stallWorker() {
	u.file.MaxDelay, u.expected.Stalls = 480*time.Millisecond, true
	u.file.Thresholds = []generate.Threshold{{Figure: generate.Slowest, Limit: 500}}
	u.faults = append(u.faults, func(env core.Env) {
		u.sleep(env, 12*time.Second)
		worker := u.World.Node(topo.Worker(0, 0))
		worker.Pause()
		u.sleep(env, check.Draw(u.Run, "the worker stalls for", 730*time.Millisecond, 3*time.Second))
		worker.Resume()
	})
}

// suspendHost suspends a machine with one or two nodes, for less time than it takes to lose a worker.
func (u *userRun) suspendHost(env core.Env) {
	const lasts = 8 * time.Second
	u.sleep(env, 3*time.Second)
	worker, manager := topo.Worker(0, 0), topo.Manager(0)
	host := check.Draw(u.Run, "the suspended host has", []string{worker}, []string{topo.Gate},
		[]string{manager}, []string{manager, worker}, []string{topo.Gate, manager})
	for _, node := range host {
		u.World.Node(node).Suspend(lasts)
	}
	u.expected.Holes, u.expected.WholeAfter = true, u.World.Now()+lasts+3*time.Second
	u.sleep(env, lasts)
	mayRestart := len(host) == 2 && host[1] == worker
	if mayRestart && check.Draw(u.Run, "its manager restarts at once", false, true) {
		u.expected.WholeAfter, u.expected.MayLose = u.expected.WholeAfter+4*time.Second, true
		u.crashFor(env, manager, 0)
	}
}

// pauseForGood pauses the job, perhaps after a fault of its clocks, and never resumes it.
func (u *userRun) pauseForGood() {
	u.file.HasSequel = check.Draw(u.Run, "another workflow follows", false, true)
	u.stop = func(env core.Env) {
		switch check.Draw(u.Run, "before the pause", "nothing", "a restart", "a suspension") {
		case "a restart":
			u.restartGate(env)
		case "a suspension":
			u.suspendHost(env)
		}
		u.expected.WholeSeries = false // that check expects the throughput of a job without a pause
		u.sleep(env, 4*time.Second)
		_, err := u.audit.Model.Change(env.Context(), u.client, protocol.Change{Job: u.job, Action: load.Pause})
		if err == nil {
			u.expected.PausedAt = u.World.Now()
			u.Run.Reached("a job stayed paused")
		}
	}
}

// stopWithoutLeader stops the job while the ledger of two gates hangs. Nodes that know of the stop may then restart.
func (u *userRun) stopWithoutLeader() {
	const second = time.Second
	u.Shape.Gates, u.Shape.Disk = 2, nil
	u.Shape.Certificates = check.Draw(u.Run, "nodes have certificates", false, true)
	u.file.Window = second
	u.blocksOutput = check.Draw(u.Run, "the output blocks for", 0, 20*second)
	u.faults = append(u.faults, u.ledgerOutage(50*second, 30*second))
	after := check.Draw(u.Run, "the reason to stop comes after", 15*second, 8*second)
	cancels := check.Draw(u.Run, "another command cancels the job", false, true)
	if check.Draw(u.Run, "a threshold has to stop it", false, false, true) {
		u.file.WarmUp = 0
		u.file.Thresholds = []generate.Threshold{{Figure: generate.Errors, Limit: 5, Aborts: true}}
		u.stallTarget(load.Stall{From: after, For: time.Hour}, true)
		return
	}
	u.stop = func(env core.Env) { u.stopAfter(env, after, cancels) }
	u.faults = append(u.faults, func(env core.Env) {
		u.sleep(env, after+10*second)
		gates := u.audit.Shape.GateNames()
		for _, node := range check.Draw(u.Run, "nodes that restart", nil, gates, append(gates, topo.Manager(0))) {
			u.crashFor(env, node, second)
		}
	})
}

// stopWaitingJob queues a second job behind the user's, and cancels it while the ledger fails. The gate then restarts
// without having stored the cancellation.
func (u *userRun) stopWaitingJob() {
	const second = time.Second
	u.expected.LedgerFails, u.expected.Holes = true, true
	u.stop = func(env core.Env) {
		spec, _ := u.file.Job()
		spec.Name = "waiting"
		waiting := u.mustSubmit(env, u.client, spec)
		u.sleep(env, 2*second)
		u.disturb(env, func() { u.failLedger(env, 12*second) }, func() {
			u.sleep(env, check.Draw(u.Run, "the waiting job is cancelled after", 4*second, second))
			ctx, stop := env.WithTimeout(env.Context(), 5*second)
			defer stop()
			_, _ = auditedGate{u.Stage, u.client}.Cancel(ctx, waiting.Job(), "by the script") // the response is ignored
			u.expected.NeverRuns = waiting.Job()
		}, func() {
			u.sleep(env, 11*second)
			u.crashFor(env, topo.Gate, 2*second)
		})
		_, _ = waiting.Wait(env.Context())
	}
}
