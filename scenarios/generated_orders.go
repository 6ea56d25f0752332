package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// generatedOrders returns the scenario in which the gate decides to stop or to move some load, for each reason that it
// has. An order is a message of a gate to a manager, or of a manager to a worker.
func generatedOrders() *Scenario {
	return &Scenario{
		ID: "generated-orders", InWorld: true, Usual: true, splitsAdoptions: true,
		Line: "the gate stops or moves load for any reason, its orders are lost or late, and nodes restart " +
			"meanwhile: that load stops, and the rest continues",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 1, Cores: 2},
		Invariants: []string{invariant.LoadStops, invariant.Liveness, invariant.RestoredAsStored},
		Sometimes: []string{
			"a workflow was stuck", "a successor was opened", "load was stopped before the ledger had it",
		},
		Vary: func(s *Stage) {
			drawDeployment(s, 0, 0, 0, 3)
			s.Shape.Cores, s.Shape.Engines = 2, []Engine{{generate.Broken, load.Script{BreakAt: 3}}}
			s.Shape.Worker = chainWorker(s.Shape.Worker, addFailingEngines)
			s.Shape.Certificates = check.Draw(s.Run, "nodes have certificates", false, true)
			s.generated.decision = check.Draw(s.Run, "the decision", decisions()...)
			s.Shape.Datacenters = cmp.Or(s.generated.decision.datacenters, s.Shape.Datacenters)
		},
		Body: func(s *Stage) {
			r := newSettlingRun(s)
			r.startScript(r.playDecision)
		},
	}
}

// decision is a reason for a gate to stop or to move load.
type decision struct {
	name          string
	datacenters   int                          // 0: any number
	spec          func(*protocol.JobSpec)      // changes a long job with the workflows "wf" and "second"; may be nil
	cause         func(*settlingRun, core.Env) // is called when the load runs; may be nil
	shown         func(core.Event) bool        // reports whether a fact shows that the gate has decided
	endsWorkflows bool                         // the job may lose workflows
}

func (d decision) String() string { return d.name }

func decisions() []decision {
	const second = time.Second
	isClosed, isCancelled := momentOf[fact.StreamClosed]("").matches, momentOf[fact.EndReached]("").matches
	hasEnded := func(e core.Event) bool {
		f, is := e.(fact.WorkflowMoved)
		return is && f.To.Ended()
	}
	injects := func(kind faultName, lasts time.Duration) func(*settlingRun, core.Env) {
		return func(r *settlingRun, _ core.Env) { r.inject(aimedFault{kind, lasts}, place{}) }
	}
	stuck := decision{name: "a workflow is stuck", shown: hasEnded, endsWorkflows: true}
	stuck.spec = func(s *protocol.JobSpec) {
		s.Stuck, s.Workflows[1].Engine, s.Workflows[1].Target.Timeout = 2*second, generate.Stalled, second/2
	}
	busy := stuck
	busy.name, busy.cause = "a workflow is stuck while it is changed", (*settlingRun).changeSlowly
	unstored := decision{name: "a cancel is not stored", shown: isCancelled, cause: (*settlingRun).cancelUnstored}
	cutOff := decision{name: "a worker is cut off", shown: isClosed, cause: injects(isolateWorker, quickGateTimeout)}
	all := []decision{stuck, busy, unstored, unstored, cutOff, cutOff, {
		name: "a datacenter has no result", datacenters: 2, shown: hasEnded, endsWorkflows: true,
		spec: func(s *protocol.JobSpec) {
			s.ResultWait, s.Workflows[1].Engine, s.Workflows[1].Plan.Duration = second, generate.StalledInA, second
		},
	}, {
		name: "a worker hands its users over", datacenters: 1, shown: isClosed, cause: injects(stopWorker, 0),
		spec: func(s *protocol.JobSpec) {
			plan := load.WithUsers(load.Stage{For: longJob, From: 2, To: 2})
			plan.Pause, plan.Iterations = second, 1000
			s.Workflows[0].Plan, s.Workflows[1].Plan = plan, plan
		},
	}, {
		name: "a worker misses changes", shown: isClosed, cause: (*settlingRun).changeWithoutWorker,
	}, {
		name: "a lost worker fails the job", shown: isCancelled, cause: injects(workerRestart, 0), endsWorkflows: true,
		spec: func(s *protocol.JobSpec) { s.LostWorkers = protocol.LostFail },
	}, {
		name: "a workflow ends, and only its last entry says so", endsWorkflows: true,
		spec: func(s *protocol.JobSpec) { s.Workflows[1].Plan.Duration = 2 * second },
		cause: func(r *settlingRun, _ core.Env) {
			r.method, r.link.To = protocol.MethodAttemptEnded, topo.Manager(0)
			r.inject(aimedFault{loseMethod, quickGateTimeout}, place{})
		},
		shown: func(e core.Event) bool {
			f, is := e.(fact.Applied)
			return is && f.Final
		},
	}}
	// These runs are slow. A job has more losses in them than its status can list.
	return append(slices.Repeat(all, 4), decision{
		name: "workers with many workflows are lost", shown: isClosed, spec: addWorkflows,
		cause: func(r *settlingRun, env core.Env) {
			r.inject(aimedFault{kind: stopWorker}, place{})
			r.inject(aimedFault{kind: stopWorker}, place{worker: 1})
			r.stage.sleep(env, 3*second)
			r.inject(aimedFault{kind: gateRestart}, place{})
		},
	})
}

// addWorkflows gives a job 52 slow workflows, with long windows.
func addWorkflows(s *protocol.JobSpec) {
	s.Windows = stats.DefaultConfig()
	s.Windows.Size, s.Workflows[0].Plan.Rate = 2*time.Second, load.PerSecond(1)
	for len(s.Workflows) < 52 {
		w := s.Workflows[0]
		w.Name = "wf-" + oneBased(len(s.Workflows))
		s.Workflows = append(s.Workflows, w)
	}
}

// cancelUnstored cancels the job while the ledger fails.
func (r *settlingRun) cancelUnstored(env core.Env) {
	lasts := check.Draw(r.stage.Run, "the ledger fails for", 4*time.Second, quickGateTimeout+3*time.Second)
	r.inject(aimedFault{ledgerFails, lasts}, place{})
	r.stage.sleep(env, check.Draw(r.stage.Run, "the cancellation comes after", time.Second, 3*time.Second))
	r.act(userCancels)
}

// changeWithoutWorker changes the rate while a worker is cut off. In some runs there are more changes than the job's
// incident record has room for.
func (r *settlingRun) changeWithoutWorker(env core.Env) {
	r.inject(aimedFault{isolateWorker, quickGateTimeout}, place{})
	for n := range check.Draw(r.stage.Run, "changes", 1, 1, incident.MaxEvents) {
		r.changeRate(env, "wf", n)
	}
}

// changeSlowly keeps changing a workflow while the workers confirm late, so that a request is always under way.
func (r *settlingRun) changeSlowly(env core.Env) {
	const late = quickTimeout * 4 / 5
	kinds := invariant.MessageKinds{}
	slow := r.stage.World.AddRule("late confirmations", func(p sim.Packet) sim.Verdict {
		if kinds.Name(p.Body) == invariant.ResponseTo+protocol.MethodRun {
			return r.delayPacket(late)
		}
		return sim.NextRule()
	})
	defer slow.Remove()
	for n := 0; n < 20 && !r.isDecided; n++ {
		r.changeRate(env, "second", n)
		r.stage.sleep(env, late)
	}
}

func (r *settlingRun) changeRate(env core.Env, workflow string, n int) {
	change := protocol.Change{Job: r.jobs[0].Job(), Workflow: workflow, Rate: load.PerSecond(uint64(1 + n%2))}
	_, _ = r.stage.audit.Model.Change(env.Context(), r.client, change)
}

// playDecision is the client's script in generated-orders.
func (r *settlingRun) playDecision(env core.Env, c *client.Client) {
	const ms = time.Millisecond
	d := r.stage.generated.decision
	r.client = c
	r.stage.watch(func(o sim.Observation) { r.isDecided = r.isDecided || d.shown(o.Event) })
	spec := r.spec("j", longJob, 1)
	spec.Workflows = append(spec.Workflows, spec.Workflows[0])
	spec.Workflows[1].Name = "second"
	if d.spec != nil {
		d.spec(&spec)
	}
	hinder := r.hinderNewOrders()
	r.start(env, spec)
	r.stage.sleep(env, 1200*ms)
	hinder()
	if d.cause != nil {
		d.cause(r, env)
	}
	poll := check.Draw(r.stage.Run, "the first fault comes within", 10*ms, 100*ms, 1500*ms)
	r.sleepUntil(env, poll, func() bool { return r.isDecided })
	for range check.Draw(r.stage.Run, "faults", 1, 1, 2, 2, 0) {
		kinds := []faultName{managerRestart, managerRestart, gateRestart, gateRestart, workerRestart, userCancels}
		if f := r.drawFault(r.label(), kinds); f.kind != "" {
			r.inject(f, place{worker: check.Draw(r.stage.Run, r.label()+" is near", 0, 1)})
		}
		r.nextFault++
		r.stage.sleep(env, check.Draw(r.stage.Run, r.label()+" comes after", 0, 300*ms, 2*time.Second))
	}
	// Users with iterations end with a worker that is lost before it has handed them over.
	r.jobs[0].mayFallShort = d.endsWorkflows || spec.Workflows[0].Plan.Iterations > 0
	// A gate that restarts before it has stored its decision needs time to make it again.
	if d.endsWorkflows {
		r.sleepUntil(env, 100*ms, func() bool { return r.jobs[0].workflowsThatRun() < len(spec.Workflows) })
	}
	r.requirePromptRecovery(env)
	r.act(userCancels)
	r.requirePromptRecovery(env)
	r.mayRestartAtEnd(env)
}

// sleepUntil waits for a condition that a fault may prevent, and so for a limited time.
func (r *settlingRun) sleepUntil(env core.Env, poll time.Duration, holds func() bool) {
	for until := r.stage.World.Now() + 15*time.Second; !holds() && r.stage.World.Now() < until; {
		r.stage.sleep(env, poll)
	}
}
