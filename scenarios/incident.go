package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/internal/loadtest/incidents"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// FromIncident returns a scenario that searches schedules and timings around what has happened to a real job. data is
// its results.json, or the output of `windtunnel status --incident`; name is for errors. A long or large job is scaled
// down, and its target is simulated.
func FromIncident(name string, data []byte) (*Scenario, error) {
	in, err := incidents.Parse(name, data)
	if err != nil {
		return nil, err
	}
	script := in.Script()
	for dc := range script.Datacenters {
		script.Job.Datacenters = append(script.Job.Datacenters, topo.Datacenter(dc))
	}
	if err := jobspec.Validate(&script.Job); err != nil {
		return nil, fmt.Errorf("%s: damaged: no gate accepts its job: %w", name, err)
	}
	return &Scenario{
		// The search looks for the symptom that the user saw. A violation of core.Rules, the nodes' own run-time
		// assertions, would end the run before that symptom shows, and stored failure files would then not replay as
		// recorded.
		ignoresRules: true,

		// InWorld: the scenario runs only in the simulator. Usual: it takes no rare branches.
		ID: in.ID(), Family: "incidents", Line: "what has happened to a real job", InWorld: true, Usual: true,
		Shape: Shape{Datacenters: script.Datacenters, Workers: script.Workers, Cores: script.Cores, Clients: 1},
		Vary:  func(s *Stage) { s.incident = newIncidentRun(s, script) },
		Body:  func(s *Stage) { s.Client(0, s.incident.play) },
	}, nil
}

// incidentRun is one run of an incident's script: the cluster, job and faults that were derived from a real job.
type incidentRun struct {
	aimer  // injects the faults
	script *incidents.Script

	client     *client.Client
	job        string
	blocker    string        // the job behind which the incident's job waits in the queue
	pending    int           // faults that have not begun
	victims    []string      // the workers that a fault has hit
	armed      []*armedFault // faults that wait for a node to record a certain fact
	extraFills []float64     // for each active backpressure fault, how full it reports a resource, 0 to 1

	leaders  map[string]string // managers, by datacenter
	attempts []latestAttempt
	endedAt  time.Duration // 0: the job has not ended

	dequeue func() // ends what keeps the job in the queue
}

// latestAttempt is the latest attempt of a shard.
type latestAttempt struct {
	fact.Opened
	finalAt time.Duration // when its final entry was applied; 0: not yet
}

// attemptOf returns the latest attempt of a stream's shard, or nil.
func (r *incidentRun) attemptOf(stream stats.Stream) *latestAttempt {
	for i, a := range r.attempts {
		stream.Attempt = a.Stream.Attempt
		if a.Stream == stream {
			return &r.attempts[i]
		}
	}
	return nil
}

// incidentRetention stands for the ten minutes for which a real cluster keeps a finished job. It is longer than any
// outage of a script.
const incidentRetention = 90 * time.Second

// newIncidentRun gives a stage the cluster of a script.
func newIncidentRun(s *Stage, script *incidents.Script) *incidentRun {
	const ms = time.Millisecond
	r := &incidentRun{
		aimer: aimer{stage: s}, script: script, leaders: map[string]string{},
	}
	s.Shape.Gate = func(c *gate.Config) { c.Lease, c.StopWithin = cmp.Or(script.Lease, c.Lease), 2*incidents.HandOver }
	if script.Lease > 0 {
		s.Shape.Gates = 2
	} else if script.Durable {
		s.Shape.Disk = &memory.Faults{Latency: check.Draw(s.Run, "a write takes", 5*ms, 20*ms)}
	}
	if script.Has(incident.ManagerReplaced) {
		s.Shape.Standbys = 1
	}
	s.Shape.Manager = func(_ *Stage, dc int, c *manager.Config) {
		c.Heartbeat, c.Dead, c.Grace, c.GateTimeout = script.Heartbeat, script.Dead, script.Grace, script.GateTimeout
		c.Suspected = 0 // 0 derives this timeout from the other timeouts, as the command does
		if dc == 0 && slices.ContainsFunc(script.Faults, incidents.Fault.IsLevel) {
			c.ExtraFill = func() float64 { return slices.Max(append([]float64{0}, r.extraFills...)) }
		}
	}
	s.Shape.Worker = func(_ *Stage, c *worker.Config) {
		c.Heartbeat, c.Dead, c.Grace, c.StopWithin = script.Heartbeat, script.Dead, script.Grace, 2*incidents.HandOver
	}
	s.setRetention(incidentRetention)
	r.declareFaults()
	r.withholdCores()
	// WithoutCauses skips a slow check of the causal order of clients' callbacks, here in seven of eight runs.
	s.audit.WithoutCauses = check.Draw(s.Run, "without causes", true, true, true, true, true, true, true, false)
	s.watch(r.trackFacts)
	return r
}

// declareFaults tells the reference model what it may require of the run: as much as the script's faults allow.
func (r *incidentRun) declareFaults() {
	onlyCrashes, outages := true, time.Duration(0)
	for _, f := range r.script.Faults {
		switch {
		case f.OfClient(), f.OfWorker() && !f.Graceful && !isSilence(f.Kind):
		case (f.Kind == incident.GateReplaced || f.Kind == incident.ManagerRestarted) && !f.Graceful &&
			r.stage.Shape.Gates == 0 && (r.script.Durable || f.Kind == incident.ManagerRestarted):
			outages += f.Until - f.From + incidentReconnect
		default:
			onlyCrashes = false
		}
	}
	switch {
	case !onlyCrashes:
	case outages == 0:
		r.stage.audit.Model.DeclareAllFaults()
	case outages < min(r.script.Dead+r.script.Grace, r.script.GateTimeout): // no worker has a reason to stop
		r.stage.audit.Model.ExpectRecovery()
	}
}

// trackFacts keeps track of who has which role and of the job's end, and releases faults that wait for a fact.
func (r *incidentRun) trackFacts(o sim.Observation) {
	switch f := o.Event.(type) {
	case fact.Leads:
		if f.Term > 0 {
			r.leaders[f.Datacenter] = o.Node
		}
	case fact.Opened:
		if a := r.attemptOf(f.Stream); a != nil {
			*a = latestAttempt{Opened: f}
		} else if f.Stream.Job != r.blocker {
			r.attempts = append(r.attempts, latestAttempt{Opened: f})
		}
	case fact.Applied:
		if a := r.attemptOf(f.Stream); f.Final && a != nil && a.Stream == f.Stream {
			a.finalAt = o.At
		}
	case fact.Ended:
		if f.Revision == 1 && f.Job != r.blocker {
			r.endedAt = o.At
		}
	}
	for _, a := range r.armed {
		if !a.released && a.moment.matches(o.Event) {
			r.release(a)
		}
	}
}

// play submits the job, has its faults injected, and records its outcome.
func (r *incidentRun) play(env core.Env, c *client.Client) {
	r.stage.sleep(env, 3*time.Second) // until every node has found its leading gate or manager
	spec := r.script.Job
	spec.Workflows = slices.Clone(spec.Workflows)
	if check.Draw(r.stage.Run, "coarse windows", false, true) { // coarse windows save CPU time
		spec.Windows.Size = max(spec.Windows.Size, time.Second)
	}
	r.client = c
	r.submitBlocker(env, &spec)
	session := r.stage.mustSubmit(env, c, spec)
	r.job, r.pending = session.Job(), len(r.script.Faults)
	for i, f := range r.script.Faults {
		r.schedule(f, fmt.Sprintf("fault %d (%s)", i+1, f.Kind))
	}
	if r.script.Observed > 0 { // the real job was still unfinished at this time
		r.stage.Host.Workload(topo.Client(0), "observe", func(env core.Env) {
			r.stage.sleep(env, r.script.Observed)
			r.judgeStatus(env)
		})
	}
	const patience = 5 * time.Minute // the invariants have tighter bounds
	gateLost := r.script.Has(incident.GateLost)
	for r.pending+r.openFaults > 0 ||
		r.endedAt == 0 && !gateLost && r.stage.World.Now() < r.stage.audit.Disturbed+spec.Deadline+patience {
		r.stage.sleep(env, time.Second)
		r.checkEndsSoon()
	}
	if gateLost {
		r.judgeWithoutGate(env, session)
		return
	}
	switch result, ok := r.stage.await(env, session, maxJobWait); {
	case r.script.Observed > 0:
	case ok:
		r.judge(result.State, result.Elapsed, result.Incident)
	default: // the client has given up, as `run` does; its user would ask again
		r.judgeStatus(env)
	}
}

// judge records how the simulated job compares with the real job.
func (r *incidentRun) judge(state protocol.JobState, elapsed time.Duration, record *incident.Record) {
	r.stage.Run.Reached(r.script.Judge(state, elapsed, record))
	if record != nil {
		for _, e := range record.Events {
			r.stage.Run.Reached("the gate recorded: " + string(e.Kind))
		}
	}
}

// judgeStatus judges the job by what `status --incident` prints as soon as a gate responds.
func (r *incidentRun) judgeStatus(env core.Env) {
	const tries = 10
	for range tries {
		if status, err := r.client.StatusWithIncident(env.Context(), r.job); err == nil {
			r.judge(status.State, status.Elapsed, status.Incident)
			return
		}
		r.stage.sleep(env, time.Second)
	}
	r.judge(protocol.JobUnknown, 0, nil)
}

// judgeWithoutGate judges the job by the result that the client has when it gives up waiting for the gate.
func (r *incidentRun) judgeWithoutGate(env core.Env, session *client.Session) {
	ctx, cancel := env.WithTimeout(env.Context(), maxJobWait)
	defer cancel()
	result, err := session.Wait(ctx)
	if err != nil && !errors.Is(err, client.ErrGateGone) && !errors.Is(err, client.ErrNotFinished) {
		r.stage.Run.Errorf("the gate of job %s is lost, and its client's session ended with: %v", r.job, err)
	}
	r.judge(result.State, result.Elapsed, result.Incident)
}

// checkEndsSoon requires that a job does not wait for its deadline once the gate has all entries, and every node that
// has to report an end is up. The reference model requires the same only after short outages of single nodes.
func (r *incidentRun) checkEndsSoon() {
	isGone := func(f incidents.Fault) bool { return f.Permanent && !f.OfWorker() || f.Kind == incident.GateLost }
	if r.endedAt != 0 || len(r.attempts) == 0 || slices.ContainsFunc(r.script.Faults, isGone) {
		return
	}
	due := r.stage.audit.Disturbed + r.script.Lease
	for _, a := range r.attempts {
		if a.finalAt == 0 || slices.Contains(r.victims, a.Worker) {
			return
		}
		due = max(due, a.finalAt)
	}
	for _, w := range r.script.Job.Workflows {
		if !slices.ContainsFunc(r.attempts, func(a latestAttempt) bool { return a.Stream.Workflow == w.Name }) {
			return
		}
	}
	const within = 15 * time.Second // a call times out and is retried, twice
	if r.stage.World.Now() > due+within {
		r.stage.Run.Unreachable("a job ends after its load",
			"job %s has not ended %v after its last entry and the last fault", r.job, within)
	}
}
