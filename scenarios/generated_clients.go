package scenarios

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// generatedRun is what the clients of a generated scenario share.
type generatedRun struct {
	jobs      *generate.Jobs
	policy    *generate.Policy // the gate's access policy; nil if it has none
	actions   []action         // the actions from which clients draw
	knownJobs []knownJob
	clients   []*generatedClient
	// restrictJobs restricts the features of the generated jobs; it may be nil.
	restrictJobs func(*generate.Jobs)
	// jobCounts are the possible numbers of jobs that a client submits, and submitDelay is how long it waits before
	// its first job.
	jobCounts   []int
	submitDelay time.Duration
	// overloads is the number of active faults that make the managers reject entries.
	overloads int
	// moments are additional kinds of facts that may trigger an aimed fault. Such a fault begins at a chosen event, and
	// not at a fixed time.
	moments []moment
	// aimsAtMessages makes messages trigger the aimed faults, instead of facts.
	aimsAtMessages bool
	// extraPause is added to each wait between the actions of a client.
	extraPause time.Duration
	// slowReaders gives sessions a callback that cannot keep up, and closes them at the end of their job.
	slowReaders bool
	// rereads makes clients follow their jobs again after the end, from the first push.
	rereads bool
	// recovers says that the cluster has a ledger and retries quickly, so that the run may end with a restart of the
	// gate. With keysOutliveJobs, the gate has forgotten the jobs by then, but not their idempotency keys.
	recovers, keysOutliveJobs bool
	// slowBegin is how long a client takes to add its subscriptions to a new session.
	slowBegin time.Duration
	// durations and margins are passed to generate.NewJobs, which draws the times of the jobs from them.
	durations, margins []time.Duration
	// unattended makes the gate cancel jobs that no client follows, and makes clients leave some jobs unfollowed.
	unattended bool
	// faults injects the faults of the script; it may be nil.
	faults func(env core.Env)
	// decision is set only in the scenario generated-orders.
	decision decision
	// hasDatacenter is set once a manager leads. Until then, the gate refuses a job for all datacenters.
	hasDatacenter bool
	// activeActions counts the actions of actNow, and the bursts of faults, that have not ended.
	activeActions int
}

// knownJob is a job that some client has submitted.
type knownJob struct {
	id    string
	spec  protocol.JobSpec
	owner int // the index of the client that has submitted it
}

// action is something that clients do with their jobs, or with the jobs of others.
type action string

const (
	askStatus action = "status"
	listJobs  action = "list"
	setRate   action = "rate"
	pauseLoad action = "pause"
	cancelJob action = "cancel, or not"
	cancelNow action = "cancel"
	resubmit  action = "resubmit"
	changeNow action = "a valid change"
	submitJob action = "submit"
	followJob action = "follow"
	readKept  action = "kept results" // read the results that the gate keeps of finished jobs
)

// generatedClient is one client of a generated scenario.
type generatedClient struct {
	stage *Stage
	*generatedRun
	env      core.Env
	client   *client.Client
	index    int
	followed map[string]bool
}

// play submits a few jobs, one after another or together, acts on them while they run, and waits for all.
func (a *generatedClient) play() {
	if a.submitDelay > 0 {
		a.stage.sleep(a.env, a.submitDelay)
	}
	for tries := 0; !a.hasDatacenter && tries < 20; tries++ { // A manager that boots before the gate registers late.
		a.stage.sleep(a.env, 100*time.Millisecond)
	}
	users := core.NewGroup(a.env, a.env.Context())
	if a.index == 0 && a.faults != nil {
		users.Go("faults", func(context.Context) error {
			a.faults(a.env)
			return nil
		})
	}
	for n := range check.Draw(a.stage.Run, "jobs of "+topo.Client(a.index), a.jobCounts...) {
		spec := a.jobs.Job("j-" + oneBased(a.index) + "-" + oneBased(n))
		job, err := a.stage.audit.Register(a.env, a.client, spec)
		if err != nil {
			a.reachRefusal(err)
			continue
		}
		known := knownJob{job.Job, spec, a.index}
		a.knownJobs = append(a.knownJobs, known)
		if a.unattended && check.Draw(a.stage.Run, spec.Name+" is left alone", false, true) {
			users.Go("absent/"+job.Job, func(context.Context) error { return a.leaveAlone(known) })
			continue
		}
		var reader *slowReader
		session := a.client.FollowWith(job, func(session *client.Session) {
			if a.slowBegin > 0 {
				a.stage.sleep(a.env, a.slowBegin)
			}
			if session.Books().Status.Job != "" {
				a.stage.Run.Errorf("the session of job %s has a push before its subscriptions are added", job.Job)
			}
			a.stage.audit.Witness(a.client, session, spec)
			if a.slowReaders {
				reader = a.stage.readSlowly(a.env, session)
			}
		})
		a.followed[job.Job] = true
		users.Go("user/"+job.Job, func(context.Context) error { return a.use(known, session, reader) })
		if len(a.jobCounts) > 1 { // otherwise the jobs follow without a pause, so that they compete
			pause := check.Draw(a.stage.Run, spec.Name+" is followed by a pause of", 0, 0, time.Second, 3*time.Second)
			a.stage.sleep(a.env, pause)
		}
	}
	_ = users.Wait()
	if a.stage.audit.Ran(lateWorkerName) {
		a.stage.Run.Reached("a late worker ran load")
	}
	a.stage.waitForJobCleanup(a.env)
	// Returning would cut a fault or an action short.
	for a.stage.World.Now() < a.stage.audit.Disturbed || a.activeActions > 0 {
		a.stage.sleep(a.env, time.Second)
	}
	if a.index == 0 && a.recovers &&
		(a.keysOutliveJobs || check.Draw(a.stage.Run, "the gate restarts at the end", false, false, true)) {
		a.askRestartedGate()
	}
}

// askRestartedGate restarts the gate when the jobs have all that they will ever have, and asks for them again.
func (a *generatedClient) askRestartedGate() {
	if slices.ContainsFunc(a.knownJobs, func(j knownJob) bool { return !a.stage.audit.Ended(j.id) }) {
		return
	}
	a.stage.restartGateAndAsk(a.env, a.client)
	for _, job := range a.knownJobs {
		a.act(askStatus, job, "")
		if a.keysOutliveJobs && job.owner == a.index {
			_, _ = a.stage.audit.Register(a.env, a.client, job.spec)
		}
	}
}

// reachRefusal records the coverage state for the kind of refusal that err is, if any.
func (a *generatedClient) reachRefusal(err error) {
	switch {
	case errors.Is(err, rpc.NotPermitted):
		a.stage.Run.Reached("a request was not permitted")
	case errors.Is(err, rpc.Busy):
		a.stage.Run.Reached("a submission was refused for now")
	case errors.Is(err, rpc.Invalid):
		a.stage.Run.Reached("an invalid request was refused")
	}
}

// actNow makes the client that has submitted the last job take one of the given actions on that job.
func (g *generatedRun) actNow(label string, actions ...action) {
	if len(g.knownJobs) == 0 {
		return
	}
	job := g.knownJobs[len(g.knownJobs)-1]
	a := g.clients[slices.IndexFunc(g.clients, func(a *generatedClient) bool { return a.index == job.owner })]
	what := check.Draw(a.stage.Run, label+" is", actions...)
	g.activeActions++
	a.stage.Host.Workload(topo.Client(a.index), label, func(core.Env) {
		a.act(what, job, label)
		g.activeActions--
	})
}

// submitDuringFailovers has the first client submit another job after each failover of a manager or a gate, and
// whenever a manager has found a new gate, up to maxLateJobs in a run.
func (s *Stage) submitDuringFailovers() {
	const ms, maxLateJobs = time.Millisecond, 3
	g, late := s.generated, 0
	s.watch(func(o sim.Observation) {
		switch o.Event.(type) {
		case fact.Restored, fact.Leads, fact.Adopted:
		default:
			return
		}
		if len(g.knownJobs) == 0 || late == maxLateJobs {
			return
		}
		a, name := g.clients[0], "late-"+oneBased(late)
		late++
		s.World.After(0, "submit", func() {
			s.Host.Workload(topo.Client(a.index), name, func(env core.Env) {
				s.sleep(env, check.Draw(s.Run, name+" comes after", 0, 100*ms, 400*ms))
				spec := g.jobs.Job(name)
				if check.Draw(s.Run, name+" names no datacenter", false, true) {
					spec.Datacenters = nil
				}
				s.runTogether(env, a.client, []protocol.JobSpec{spec})
			})
		})
	})
}

// leaveAlone only asks for the status of a job, which does not count as following it.
func (a *generatedClient) leaveAlone(job knownJob) error {
	for {
		a.stage.sleep(a.env, time.Second)
		if status, err := a.stage.audit.Status(a.env, a.client, job.id); err != nil || status.State.Terminal() {
			return nil //nolint:nilerr // the reference model judges the error
		}
	}
}

// use takes a few random actions while a job runs, and asks for the job's status after its end.
func (a *generatedClient) use(own knownJob, session *client.Session, reader *slowReader) error {
	const ms = time.Millisecond
	for n := 0; n < 8 && !a.stage.audit.Ended(own.id) && a.env.Context().Err() == nil; n++ {
		label := own.spec.Name + " action " + oneBased(n)
		a.stage.sleep(a.env, check.Draw(a.stage.Run, label+" after", 700*ms, 0, 200*ms, 1300*ms)+a.extraPause)
		job := own
		if len(a.knownJobs) > 1 && check.Draw(a.stage.Run, label+" is about another job", false, false, true) {
			job = a.knownJobs[a.env.Rand().IntN(len(a.knownJobs))]
		}
		a.act(check.Draw(a.stage.Run, label, a.actions...), job, label)
		a.stage.audit.Model.CheckSoFar(session)
	}
	a.stage.await(a.env, session, maxJobWait)
	if reader != nil {
		session.Close()
		reader.check()
	}
	if a.rereads {
		session.Close()
		a.stage.await(a.env, a.stage.attach(a.client, own.id, 0), maxJobWait)
	}
	a.act(listJobs, own, own.spec.Name)
	a.stage.sleep(a.env, check.Draw(a.stage.Run, own.spec.Name+" is asked for after", 0, 1500*ms, 6500*ms))
	a.act(askStatus, own, "")
	return nil
}

// act does something with a job. The reference model checks the response.
func (a *generatedClient) act(what action, job knownJob, label string) {
	ctx, model := a.env.Context(), a.stage.audit.Model
	var err error
	switch what {
	case askStatus:
		_, err = a.stage.audit.Status(a.env, a.client, job.id)
	case listJobs:
		_, err = model.List(ctx, a.client, check.Draw(a.stage.Run, label+" lists", uint32(0), 1, 2))
	case setRate, pauseLoad, changeNow:
		err = a.change(what, job, label)
	case cancelJob, cancelNow:
		if what == cancelNow || check.Draw(a.stage.Run, label+" cancels", false, true) {
			_, err = a.stage.audit.Cancel(a.env, a.client, job.id, label)
		}
	case submitJob:
		a.stage.runTogether(a.env, a.client, []protocol.JobSpec{a.jobs.Job(strings.ReplaceAll(label, " ", "-"))})
	case resubmit:
		// An idempotency key belongs to a team of clients, and may name a different job once its job has ended.
		if job.owner == a.index && a.followed[job.id] && !a.stage.audit.Ended(job.id) &&
			(a.policy == nil || a.index != 1) {
			job.spec.Criteria = label
			job.spec.AcceptLost = job.spec.AcceptLost != check.Draw(a.stage.Run, label+" is another job", false, true)
			_, err = a.stage.audit.Register(a.env, a.client, job.spec)
		}
	case followJob:
		if !a.followed[job.id] && !a.stage.audit.Ended(job.id) && !a.unattended {
			a.followed[job.id] = true
			a.stage.audit.Witness(a.client, a.stage.attach(a.client, job.id, 0), job.spec)
			a.stage.Run.Reached("a job was followed from elsewhere")
		}
	case readKept:
		if file := check.Draw(a.stage.Run, label+" reads", "", "", "", "", "k1", "k1", "k3", "k3", "k4"); file != "" {
			_, err = model.KeptFile(ctx, a.client, file)
			break
		}
		_, err = model.ListResults(ctx, a.client, check.Draw(a.stage.Run, label+" of", "", "daily"),
			check.Draw(a.stage.Run, label+" lists", uint32(0), 1, 2))
	}
	a.reachRefusal(err)
}

// change sets the rate of a job, or pauses or resumes it.
func (a *generatedClient) change(what action, job knownJob, label string) error {
	change := protocol.Change{Job: job.id, Workflow: check.Draw(a.stage.Run, label+" changes", "a", "a", "", "b")}
	if what == setRate {
		change.Rate = load.PerSecond(check.Draw(a.stage.Run, label+" to", uint64(12), 30, 60, 120))
	} else {
		change.Action = check.Draw(a.stage.Run, label+" does", load.Pause, load.Resume)
	}
	if what == changeNow {
		change = check.Draw(a.stage.Run, label+" is valid as", protocol.Change{Action: load.Pause},
			protocol.Change{Rate: load.PerSecond(12)})
		change.Job, change.Workflow = job.id, "a"
	}
	_, err := a.stage.audit.Model.Change(a.env.Context(), a.client, change)
	if err == nil {
		a.stage.Run.Reached("a change was confirmed")
	}
	return err //nolint:wrapcheck // the caller only looks at the kind of the error
}
