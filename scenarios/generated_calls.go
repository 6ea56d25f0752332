package scenarios

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/intercept"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// This scenario aims faults at targets that it discovers at run time: the calls that the roles make, and the messages
// that they send. Each pair of a target and a fault is a coverage state. A test requires that runs reach every pair
// that is possible according to the source.

const (
	stall = 1100 * time.Millisecond // longer than the timeout of any call
	// By this time, a run has made the calls and messages that occur without faults. A fault at this time forces a
	// recovery, which makes further calls and messages occur.
	recoveryAt = 3500 * time.Millisecond
)

// What can happen to a message.
const (
	isLost       = "is lost"
	isDelayed    = "is delayed"
	isDuplicated = "is duplicated"
)

func generatedCalls() *Scenario {
	return &Scenario{
		ID: "generated-calls", InWorld: true, Usual: true, splitsAdoptions: true,
		needsRealisticNetwork: true,
		Line: "any blocking call meets a stop, a cancellation or a timeout, and any message, also of the ledger, is " +
			"lost, late or duplicated: the cluster settles where it would be without faults",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 2, Cores: 1},
		Invariants: []string{invariant.Liveness, invariant.Conservation, invariant.StoredFirst},
		Sometimes:  []string{"a successor was opened", "a deadline was put off", "refused load was counted"},
		Vary:       drawCallsDeployment,
		Body:       func(s *Stage) { s.Host.(*callsRun).startFaults() },
	}
}

// callsRun is a run of generated-calls. It is the Host of its nodes, so that it can wrap their environments.
type callsRun struct {
	*settlingRun        // runs the jobs, and checks that the cluster settles as it would without faults
	inner        Host   // the Host that really runs the nodes
	refused      string // the node whose running task has just found a queue full
	callFaults   int    // the number of faults injected at calls so far
	usesFiles    bool   // gates have an archive, and the visitor's job has an upload

	calls, messages, copies candidates             // for faults at calls, for loss and delay, and for duplication
	sent                    invariant.MessageKinds // names the kinds of messages, for Duplicates
}

// candidates are the calls or messages that one sort of fault may hit. A target gets a chance when it first occurs, and
// a smaller chance again after each fault. So a rare target is hit about as often as a heartbeat.
type candidates struct {
	seenBy map[string]int // by target: 1 + the number of faults injected when the target was last seen
	oneIn  uint32         // the chance of a fault at a new target is 1 in oneIn
	// left and leftLate are the numbers of faults that may still be injected, so that the cluster comes to rest.
	// leftLate is for the targets that first occur in a recovery.
	left, leftLate int
}

// drawCallsDeployment draws the cluster's configuration for one run, and makes a callsRun its Host.
func drawCallsDeployment(s *Stage) {
	drawDeployment(s, 0, 3)
	shape := &s.Shape
	shape.Datacenters = 1
	stopWithin := check.Draw(s.Run, "nodes stop within", 0, 0, 2*time.Second)
	usesFiles := check.Draw(s.Run, "gates store results, and workers read an upload", false, true)
	if usesFiles {
		shape.newArchive = func(env core.Env) gate.Archive { return &slowArchive{env: env} }
	}
	shape.Gate = chainGate(shape.Gate, func(c *gate.Config) {
		c.StopWithin, c.Results = stopWithin, generate.Results{}
		c.Lease = check.Draw(s.Run, "the lease lasts", time.Second, 2*time.Second)
	})
	shape.Manager = chainChanges(shape.Manager, func(_ *Stage, _ int, c *manager.Config) { c.StopWithin = stopWithin })
	shape.Worker = chainWorker(shape.Worker, func(_ *Stage, c *worker.Config) {
		c.StopWithin = stopWithin
		c.ReadFiles = readUploads
	})
	patient := shape.Client
	shape.Client = func(c *client.Config) {
		patient(c)
		c.StopWithin = stopWithin / 8
		isVisitor := c.Listen == s.Host.Address(topo.Client(1))
		if isVisitor && check.Draw(s.Run, "c2 has one name for all gates", false, true) {
			s.World.SetAddresses("gates", s.audit.Shape.GateNames()...)
			c.Gate = core.Address(s.Host.Address("gates"))
		}
	}
	s.Host = &callsRun{
		settlingRun: newSettlingRun(s), inner: s.Host, sent: invariant.MessageKinds{}, usesFiles: usesFiles,
		calls:    candidates{seenBy: map[string]int{}, oneIn: 32, left: 5, leftLate: 3},
		messages: candidates{seenBy: map[string]int{}, oneIn: 24, left: 6, leftLate: 10},
		copies:   candidates{seenBy: map[string]int{}, oneIn: 24, left: 6, leftLate: 10},
	}
}

// readUploads implements worker.Config.ReadFiles.
func readUploads(t load.Target) (load.Target, error) {
	t.Uploads = slices.Clone(t.Uploads)
	for i := range t.Uploads {
		t.Uploads[i].Content = []byte(t.Uploads[i].Path)
	}
	return t, nil
}

// slowArchive is a gate's archive that needs a moment for each result, and fails for the first result of the visitor.
type slowArchive struct {
	generate.Results
	env       core.Env
	hasFailed bool
}

// Store implements gate.Archive.
func (a *slowArchive) Store(job *gate.JobRecord) error {
	_ = a.env.Sleep(context.Background(), 100*time.Millisecond)
	if job.Name == visitJob && !a.hasFailed {
		a.hasFailed = true
		return errors.New("the disk is full")
	}
	return nil
}

// Maintain implements gate.Archive.
func (*slowArchive) Maintain(context.Context) {}

func (r *callsRun) startFaults() {
	kinds := invariant.MessageKinds{}
	r.stage.World.AddRule("any message", func(p sim.Packet) sim.Verdict {
		kind := kinds.Name(p.Body)
		if !r.hits(&r.messages, kind, kind) {
			return sim.NextRule()
		}
		verdict, fate := r.dropOrDelay(kind+" is delayed by", nil), isDelayed
		if r.delayed == 0 {
			fate = isLost
		}
		r.stage.Run.Reached(kind + " " + fate)
		return verdict
	})
	kind := check.Draw(r.stage.Run, "the recovery follows", "", isolateWorker, isolateWorker, managerRestart)
	if kind != "" {
		f := aimedFault{kind: kind}
		if kind == isolateWorker {
			f.lasts = quickGateTimeout
		}
		r.stage.World.After(recoveryAt, "aim", func() { r.inject(f, place{}) })
	}
	r.hasData = check.Draw(r.stage.Run, "the first job is large", false, true)
	r.startScript(r.play)
	r.stage.Client(1, r.visit)
}

// hits reports whether the next fault of the candidates c is injected at a target. label names the target in failure
// files.
func (r *callsRun) hits(c *candidates, target, label string) bool {
	faults := 1 + r.nextFault + r.callFaults
	if r.stage.audit.Settling || c.seenBy[target] == faults {
		return false
	}
	oneIn, left := c.oneIn, &c.left
	switch {
	case c.seenBy[target] > 0:
		oneIn *= 8
	case r.stage.World.Now() >= recoveryAt:
		oneIn, left = 4, &c.leftLate
	}
	c.seenBy[target] = faults
	if *left == 0 || !r.stage.World.Chance(choice.Fault, "a fault comes at "+label, 1, oneIn) {
		return false
	}
	*left--
	return true
}

// Boot implements Host.
func (r *callsRun) Boot(name string, boot func(core.Env)) {
	if boot == nil {
		r.inner.Boot(name, nil)
		return
	}
	r.inner.Boot(name, func(env core.Env) { boot(intercept.Env(env, r.directorOf(name))) })
}

// Workload implements Host.
func (r *callsRun) Workload(node, name string, f func(core.Env)) {
	r.inner.Workload(node, name, func(env core.Env) { f(intercept.Env(env, r.directorOf(node))) })
}

// Address implements Host.
func (r *callsRun) Address(name string) string { return r.inner.Address(name) }

// director aims faults at the calls of one node.
type director struct {
	*callsRun
	node string
}

func (r *callsRun) directorOf(node string) director { return director{r, node} }

// Aim implements intercept.Director. It draws whether the node is stopped at a blocking call, or the call times out, or
// both. The first client runs the script, so it is never stopped.
func (d director) Aim(site *intercept.Site) (stalls bool) {
	if detector.Built { // with -race, hide the scenario's own work from the race detector
		defer detector.Hide().Restore()
	}
	isRefused := d.refused == d.node && d.stage.World.Chance(choice.Fault, "a fault follows a full queue", 1, 2)
	d.refused = ""
	if d.node == topo.Client(0) || !isRefused && !d.hits(&d.calls, site.Places[0], site.Function) {
		return false
	}
	const stop, timeout, both = "a stop", "a timeout", "a stop while it stalls"
	fault := check.Draw(d.stage.Run, site.Function+" meets", stop, both, both, timeout, timeout)
	d.mayLoseWorker, d.callFaults = true, d.callFaults+1
	if fault != stop {
		var links []sim.Link
		for _, other := range d.stage.World.Nodes() {
			links = append(links, sim.Link{From: other.Name(), To: d.node})
		}
		d.stage.holdFor(stall, d.beginFault(""), links...)
	}
	if fault != timeout {
		down := time.Duration(0)
		if d.node == topo.Client(1) {
			down = neverHealed
		}
		d.stage.restart(d.node, true, down, d.beginFault("")) // true: the node shuts down instead of crashing
	}
	return fault != stop
}

// Met implements intercept.Director. It records as coverage states that an event, such as a timeout, has hit a call.
func (d director) Met(site *intercept.Site, e intercept.Event) {
	for _, place := range site.Places {
		d.stage.Run.Reached(intercept.State(place, e))
	}
}

// Refuses implements intercept.Director. It reports a full queue only to callers that then wait and retry. The scenario
// generated-sites covers the other callers.
func (d director) Refuses(site *intercept.Site) bool {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	if site.Retrier == "" || !d.hits(&d.messages, site.Retrier, "the queue of "+site.Retrier) {
		return false
	}
	d.refused = d.node
	return true
}

// Duplicates implements intercept.Director.
func (d director) Duplicates(m core.Message) bool {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	kind := d.sent.Name(m.Body)
	if !d.hits(&d.copies, kind, "a copy of "+kind) {
		return false
	}
	d.stage.Run.Reached(kind + " " + isDuplicated)
	return true
}

// SendsCopy implements intercept.Director. It tells the invariants that the next message is an injected duplicate.
func (d director) SendsCopy() {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	d.stage.audit.NextIsCopy = true
}

const visitJob = "visit"

// visit is a second client that makes each kind of call, about a job of its own, until it is stopped.
func (r *callsRun) visit(env core.Env, c *client.Client) {
	for len(r.running) == 0 && r.stage.World.Now() < 5*time.Second && env.Context().Err() == nil {
		r.stage.sleep(env, 100*time.Millisecond)
	}
	defer r.beginFault("")()
	ctx, model := env.Context(), r.stage.audit.Model
	spec := r.spec(visitJob, 2*shortJob, 1)
	if r.usesFiles {
		addUpload(&spec.Workflows[0])
	}
	spec.Deadline, spec.Extensions, spec.Extension = shortJob, protocol.MaxExtensions, time.Minute
	session := r.followUnlessStopped(env, c, spec)
	if session == nil {
		return
	}
	job := session.Job()
	dawdle := func(protocol.JobStatus) { _ = env.Sleep(context.Background(), 300*time.Millisecond) }
	_, _ = session.Subscribe("slow", client.Callbacks{Status: dawdle})
	_, _ = r.stage.audit.Status(env, c, job)
	_, _ = model.List(ctx, c, 0)
	_, _ = model.ListResults(ctx, c, "", 0)
	_, _ = model.KeptFile(ctx, c, "k1")
	r.stage.sleep(env, shortJob)
	_, _ = model.Change(ctx, c, protocol.Change{Job: job, Workflow: "wf", Rate: load.PerSecond(5)})
	if check.Draw(r.stage.Run, "the visitor cancels", false, true) {
		_, _ = r.stage.audit.Cancel(env, c, job, "enough")
	}
	_, _ = session.Wait(ctx)
	if r.usesFiles && ctx.Err() == nil { // The gate is still storing the result.
		_, _ = model.ListResults(ctx, c, "", 0)
		r.stage.sleep(env, 400*time.Millisecond)
		after := r.spec("after", time.Second, 1)
		after.Workflows = append(after.Workflows, after.Workflows[0])
		after.Workflows[1].Name, after.Workflows[1].After = "second", []string{"wf"}
		addUpload(&after.Workflows[0])
		addUpload(&after.Workflows[1])
		if next := r.followUnlessStopped(env, c, after); next != nil {
			_, _ = next.Wait(ctx)
		}
	}
}

// followUnlessStopped submits a job of a client that may be stopped at any call. It returns nil if that fails.
func (r *callsRun) followUnlessStopped(env core.Env, c *client.Client, spec protocol.JobSpec) *client.Session {
	submitted, err := r.stage.audit.Register(env, c, spec)
	if err != nil || env.Context().Err() != nil {
		return nil // The reference model judges the error.
	}
	session := c.Follow(submitted)
	r.stage.audit.Witness(c, session, spec) // the invariants check what this session receives
	return session
}

// addUpload makes a workflow send a large file of its own.
func addUpload(w *protocol.WorkflowSpec) {
	w.Target.Method, w.Target.Uploads = "POST", []load.Upload{{Path: w.Name + ".png", Size: 2 << 20, SHA256: []byte{1}}}
}
