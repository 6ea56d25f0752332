package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

const (
	shortJob, longJob = time.Second, 5 * time.Minute
	// promptly is how long a settled cluster may take for a short job, or to end a cancelled job.
	promptly = shortJob + 1500*time.Millisecond
	// quickGateTimeout is longer than the cluster takes to settle, so that retries recover before this timeout fires.
	quickGateTimeout = 7 * time.Second
)

// generatedMessages returns the scenario generated-messages. InWorld means that it runs only in simulation.
func generatedMessages() *Scenario {
	return &Scenario{
		ID: "generated-messages", InWorld: true, splitsAdoptions: true,
		Line: "any kind of message is lost or late while a node fails or a client acts, several times: " +
			"the cluster settles where it would be without faults",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 1, Cores: 1},
		Invariants: []string{invariant.Liveness, invariant.Conservation},
		Sometimes:  []string{"a successor was opened", "a manager adopted a job in parts", "a job was CANCELLED"},
		Vary:       func(s *Stage) { drawDeployment(s, 0, 0, 0, 0, 0, 3) },
		Body: func(s *Stage) {
			r := newSettlingRun(s)
			r.startScript(r.play)
		},
	}
}

// drawDeployment draws a small cluster with a realistic shape, quick retries, and long timeouts for giving up.
func drawDeployment(s *Stage, gates ...int) {
	shape := &s.Shape
	s.generated = &generatedRun{}
	shape.Datacenters = check.Draw(s.Run, "datacenters", 1, 1, 1, 1, 2)
	shape.Cores = check.Draw(s.Run, "cores of a worker, and workflows of the job", uint32(1), 2)
	shape.Script.Latency = check.Draw(s.Run, "latency", 0, 300*time.Millisecond)
	shape.Standbys = check.Draw(s.Run, "standbys", 0, 0, 0, 1)
	shape.Gates = check.Draw(s.Run, "gates", gates...)
	if shape.Gates == 0 {
		shape.Disk = &memory.Faults{Latency: 10 * time.Millisecond}
	}
	s.retryQuickly(500*time.Millisecond, 5*time.Second)
	s.setRetention(longJob)
	shape.Gate = chainGate(shape.Gate, func(c *gate.Config) { c.Lease, c.CancelWait = 2*time.Second, time.Minute })
	shape.Manager = chainChanges(shape.Manager, func(_ *Stage, _ int, c *manager.Config) {
		c.GateTimeout = quickGateTimeout
	})
	shape.Worker = chainWorker(shape.Worker, func(_ *Stage, c *worker.Config) { c.StopWithin = 2 * time.Second })
	quick := shape.Client
	shape.Client = func(c *client.Config) {
		quick(c)
		c.SubmitTries, c.GateTimeout = 1000, 0
	}
}

// settlingRun is a run of the scenario generated-messages. After each fault, the cluster must settle: it must return to
// the state that it would have without faults.
type settlingRun struct {
	*aimer  // injects the faults, each when a chosen fact or message occurs
	client  *client.Client
	jobs    []*settlingJob
	running map[stats.Stream]sim.Observation // where each attempt began
	acting  int                              // the client's calls that are under way
	hasData bool                             // jobs are too large for one message

	isDecided bool // the gate has made the decision of generated-orders
}

func newSettlingRun(s *Stage) *settlingRun {
	return &settlingRun{aimer: &aimer{stage: s}, running: map[stats.Stream]sim.Observation{}}
}

// startScript is called once the cluster boots.
func (r *settlingRun) startScript(script func(core.Env, *client.Client)) {
	r.stage.watch(r.observe)
	r.stage.Client(0, script)
	for _, node := range r.stage.World.Nodes() {
		node.SetStalls(sim.StallWeights{9400, 400, 200}) // no stall is long enough to excuse a late recovery
	}
}

// settlingJob is a job that the client has submitted.
type settlingJob struct {
	*client.Session
	continues bool // the job is long and was not cancelled, so its load must still run
	// mayFallShort means that only the workflows continue which have not ended according to the job's status.
	mayFallShort bool
	workflows    int
}

// workflowsThatRun returns how many workflows must have load, if the job continues.
func (j *settlingJob) workflowsThatRun() int {
	all := j.workflows
	for _, w := range j.Books().Status.Workflows {
		if j.mayFallShort && w.State.Ended() {
			all--
		}
	}
	return all
}

// observe tracks which attempts run. It fails the run if the only manager of a datacenter gives up the lead.
func (r *settlingRun) observe(o sim.Observation) {
	switch f := o.Event.(type) {
	case fact.LoadAccepted:
		r.running[f.Stream] = o
	case fact.Leads:
		if f.Term == 0 && r.stage.Shape.Standbys == 0 {
			r.stage.Run.Unreachable(keySettled, "%s stands by, and no other manager is alive", o.Node)
		}
	case fact.LoadEnded:
		delete(r.running, f.Stream)
	}
}

// play is the client's script: it draws the faults, submits a job, and checks the recovery.
func (r *settlingRun) play(env core.Env, c *client.Client) {
	r.client, r.maxFaults = c, check.Draw(r.stage.Run, "aimed faults", 3, 2, 4, 5)
	kinds := check.Swarm(r.stage.Run, "faults", gateRestart, managerRestart, managerRestart, stopManager, workerRestart,
		stopWorker, isolateWorker, gateAway, ledgerFails, rejectAll, userCancels, userCancels, userChanges, userSubmits,
		crashSender, crashSender, crashReceiver, crashReceiver, isolateManager, loseMethod, loseMethod, userReturns)
	r.longDelays = []time.Duration{2 * time.Second, quickGateTimeout + time.Second}
	r.draw = func(label string) aimedFault { return r.drawFault(label, append(slices.Clip(kinds), "")) }
	if check.Draw(r.stage.Run, "messages outlive their senders", false, false, false, false, true) {
		r.outlivesSender, r.draw = true, func(label string) aimedFault {
			r.drawFault(label, []faultName{"", "", "", userChanges, userChanges, userCancels})
			return aimedFault{kind: crashSender}
		}
	}
	r.applyOpening(r.drawOpening())
	r.start(env, r.drawJob())
	r.requirePromptRecovery(env)
	if r.jobs[0].continues {
		r.act(userCancels)
		r.requirePromptRecovery(env)
	}
	r.mayRestartAtEnd(env)
}

// mayRestartAtEnd restarts the gate once more in some runs, when the jobs have ended.
func (r *settlingRun) mayRestartAtEnd(env core.Env) {
	if check.Draw(r.stage.Run, "the gate restarts at the end", false, false, false, true) {
		r.stage.restartGateAndAsk(env, r.client, r.jobs[0].Job())
	}
}

// drawFault draws the next fault from kinds, and its duration. If it draws an action of the user instead, it starts
// that action and returns an empty fault.
func (r *settlingRun) drawFault(label string, kinds []faultName) aimedFault {
	g := r.stage.World.Node(topo.Gate)
	if !g.Up() && check.Draw(r.stage.Run, label+" brings the gate back", false, true) {
		g.Restart()
		return aimedFault{}
	}
	f := aimedFault{kind: check.Draw(r.stage.Run, label, kinds...)}
	switch f.kind {
	case userCancels, userChanges, userSubmits, userReturns:
		r.act(f.kind)
		f.kind = ""
	case gateAway, isolateWorker, isolateManager:
		f.lasts = quickGateTimeout +
			check.Draw(r.stage.Run, label+" outlasts the timeout by", 3*time.Second, time.Second/3)
	case ledgerFails, rejectAll:
		f.lasts = check.Draw(r.stage.Run, label+" lasts", 2*time.Second, 5*time.Second)
	case loseMethod:
		f.lasts = check.Draw(r.stage.Run, label+" lasts", 2*time.Second, quickGateTimeout)
	case workerRestart:
		f.lasts = check.Draw(r.stage.Run, label+" lasts", 0, 0, 3*time.Second, quickGateTimeout)
	case "":
	default:
		f.lasts = check.Draw(r.stage.Run, label+" lasts", 0, 0, 3*time.Second)
	}
	return f
}

func (r *settlingRun) spec(name string, duration time.Duration, cores uint32) protocol.JobSpec {
	spec := r.stage.job(name, 4, duration)
	spec.Workflows[0].Cores, spec.Deadline, spec.ResultWait = cores, duration+2*time.Minute, 2*time.Minute
	if r.hasData {
		spec.Workflows[0] = generate.WithSomeData(spec.Workflows[0])
	}
	return spec
}

// drawJob draws the first job, which takes half of the cores.
func (r *settlingRun) drawJob() protocol.JobSpec {
	duration := check.Draw(r.stage.Run, "the job lasts", longJob, shortJob)
	spec := r.spec("j", duration, 1)
	if second := spec.Workflows[0]; r.stage.Shape.Cores > 1 {
		second.Name = "second"
		if r.stage.Shape.Script.Latency > 0 {
			second.Plan = load.WithUsers(load.Stage{For: duration, From: 2, To: 2})
		}
		spec.Workflows = append(spec.Workflows, second)
	}
	return spec
}

func (r *settlingRun) start(env core.Env, spec protocol.JobSpec) {
	session := r.stage.mustSubmit(env, r.client, spec)
	r.jobs = append(r.jobs, &settlingJob{
		Session: session, continues: spec.Workflows[0].Plan.Duration == longJob, workflows: len(spec.Workflows),
	})
}

// act starts an action of the user in a new task: it cancels, changes or reattaches to the first job, or submits a
// second job.
func (r *settlingRun) act(kind faultName) {
	r.acting++
	r.stage.Host.Workload(topo.Client(0), string(kind), func(env core.Env) {
		for len(r.jobs) == 0 {
			r.stage.sleep(env, 20*time.Millisecond)
		}
		switch first := r.jobs[0]; {
		case kind == userCancels:
			first.continues = false
			_, _ = r.stage.audit.Cancel(env, r.client, first.Job(), "enough")
		case kind == userChanges:
			change := protocol.Change{Job: first.Job(), Workflow: "wf", Rate: load.PerSecond(uint64(5 + r.nextFault))}
			_, _ = r.stage.audit.Model.Change(env.Context(), r.client, change)
		case kind == userReturns:
			first.Close()
			first.Session = r.stage.attach(r.client, first.Job(), 0)
		case len(r.jobs) == 1 && r.acting == 1:
			r.start(env, r.spec("beside", shortJob, 1))
		}
		r.acting--
	})
}

// requirePromptRecovery waits for a fixed time after the last fault. Then each job must have its result and send no
// load, or run in every datacenter if it is meant to continue. The usual checks at the end of a run cannot replace
// this, because they wait for as long as the cluster needs, and until all jobs have ended.
func (r *settlingRun) requirePromptRecovery(env core.Env) {
	const poll = 250 * time.Millisecond
	for calm := time.Duration(0); calm < promptly; {
		r.stage.sleep(env, poll)
		calm += poll
		if r.unsettled > 0 {
			calm = 0
		}
	}
	if r.acting > 0 {
		r.stage.Run.Unreachable(keySettled, "a call of the client has no response")
	}
	for _, j := range r.jobs {
		attempts, ended := r.attemptsOf(j.Job()), j.Books().Final != nil
		workflows := j.workflowsThatRun()
		switch {
		case j.continues && (ended != (workflows == 0) || attempts != r.stage.Shape.Datacenters*workflows):
			r.stage.Run.Unreachable(keySettled, "job %s has %d attempts in %d datacenters, and is %v",
				j.Job(), attempts, r.stage.Shape.Datacenters, j.Books().Status.State)
		case !j.continues && attempts > 0:
			r.stage.Run.Unreachable(keySettled, "job %s still sends load", j.Job())
		case !j.continues && !ended:
			r.stage.Run.Unreachable(keySettled, "job %s has no result", j.Job())
		}
	}
}

// attemptsOf returns how many attempts of a job are running on workers that are alive.
func (r *settlingRun) attemptsOf(job string) (n int) {
	for stream, began := range r.running { //simvet:allow a count does not depend on the order
		node := r.stage.World.Node(began.Node)
		if stream.Job == job && node.Up() && node.Incarnation() == began.Incarnation {
			n++
		}
	}
	return n
}
