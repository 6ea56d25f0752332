package gate

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate/internal/digest"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
)

// submit accepts a job that a client submits, or recognises a repeated submission by its idempotency key. The key, the
// job and its first status are stored in one step, before the response is sent. The receiver t is the state of the gate
// while it leads.
func (t *term) submit(from core.Address, in *protocol.Submit, r rpc.Responder) {
	spec, err := t.config.completeSpec(in.Spec)
	err = cmp.Or(err, job.CheckName("key", in.Key), checkUnattended(in.CancelUnattended))
	if err != nil {
		t.counters.submitsRefused.Add(1)
		r.Fail(rpc.Errorf(rpc.Invalid, "job: %v", err))
		return
	}
	d, known, err := t.accept(in, spec, ownerOf(r.Peer()))
	if err != nil {
		t.counters.submitsRefused.Add(1)
		if d == nil || t.writer == nil {
			r.Fail(err)
		} else {
			// Refuse only once the existing job with this idempotency key is stored in the ledger.
			d.request(job.Submitted{Refusal: err}, r)
		}
		return
	}
	t.env.Note(fact.Accepted{Key: in.Key, Job: d.ID, Known: known})
	d.recordContact()
	d.request(job.Submitted{Known: known}, r)
	if known {
		return
	}
	if peer := r.Peer(); peer != nil {
		core.LogDecision(t.env.Log(), *peer, protocol.MethodSubmit+" "+d.ID, nil)
	}
	t.env.Log().Info("job accepted", "job", d.ID, "name", spec.Name, "from", string(from))
	arrivals, _ := job.Planned(&spec)
	t.env.Note(fact.Planned{
		Job: d.ID, Arrivals: arrivals, Deadline: spec.Deadline, ResultWait: spec.ResultWait,
		QueueWait: cmp.Or(spec.QueueWait, t.config.QueueWait), Window: spec.Windows.Size,
	})
	for _, w := range spec.Workflows {
		for _, on := range w.After {
			t.env.Note(fact.DependsOn{Job: d.ID, Workflow: w.Name, On: on})
		}
	}
	t.drive(d)
}

// accept returns the driver (the task that runs a job) of the job that has the submission's idempotency key, or creates
// the job, atomically. With an error, d belongs to the job that has the key, if any.
func (t *term) accept(in *protocol.Submit, spec protocol.JobSpec, client string) (d *driver, known bool, err error) {
	submitted := in.Spec
	// Submissions that differ only in how the result is judged are the same job.
	submitted.Criteria, submitted.Measure, submitted.WarmUp = "", false, 0
	wanted := digest.Of(&submitted)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expireKeys()
	_, failure := t.writer.Failure()
	archiveFailure := t.archiver.failure(t.env.Now())
	key, known := t.keys.find(in.Key, func(o owner) bool { return t.config.belongsTo(o, client) })
	switch id := key.Job; {
	case known && key.Digest != wanted:
		return t.jobs[id], known, rpc.Errorf(rpc.Conflict, "key %q: the key names a job with another specification",
			in.Key)
	case known && t.unreadable[id] != nil:
		return nil, known, t.unreadable[id].refusal
	case known && t.jobs[id] == nil:
		return nil, known, rpc.Errorf(rpc.NotFound, "key %q: job %s has ended and is no longer kept",
			in.Key, id)
	case known:
		return t.jobs[id], true, nil
	case t.leaving:
		return nil, false, rpc.Errorf(rpc.Busy, "the gate is leaving")
	case failure != nil:
		return nil, false, rpc.Errorf(rpc.Busy, "the gate cannot store jobs: %v", failure)
	case archiveFailure != nil:
		return nil, false, rpc.Errorf(rpc.Busy, "the gate cannot store results: %v", archiveFailure)
	case len(t.order) >= t.config.Jobs:
		return nil, false, t.refuseForNow(client, "%d jobs are kept, the most that this gate keeps", len(t.order))
	}
	rights := t.config.rightsOf(client)
	if err := t.setDatacenters(&spec, &rights); err != nil {
		return nil, false, err
	}
	if err := checkRights(&rights, &spec); err != nil {
		return nil, false, err
	}
	if err := t.checkBudget(&rights, spec); err != nil {
		return nil, false, err
	}
	if err := t.checkShare(rights.Group); err != nil { // the group's share of the gate's jobs and memory
		return nil, false, err
	}
	plan := &job.Plan{
		Key: in.Key, Digest: wanted, Spec: spec, Order: t.accepted + 1, AcceptedAt: stats.At(t.env.Wall()),
		Unattended: in.CancelUnattended, Owner: client, Edition: spec.Needs(),
	}
	if t.config.Policy != nil {
		plan.Team = rights.Group
	}
	d, err = t.create(plan)
	return d, false, err
}

// create adds a job, if there is memory for it. Called under the lock.
func (t *term) create(plan *job.Plan) (*driver, error) {
	d := t.newDriver(t.newID(), plan, plan.AcceptedAt)
	j, err := job.New(d.ID, plan, t.jobConfig(plan), plan.AcceptedAt)
	if err != nil {
		return nil, rpc.Errorf(rpc.Invalid, "job: %v", err)
	}
	if err := t.budgets.admitJob(d.specBytes, t.config.ActiveJobs); err != nil {
		return nil, t.refuseForNow(d.Group, "%v", err)
	}
	if t.writer != nil {
		d.records = store.NewJob(d.ID, plan)
	}
	t.accepted++
	t.keys.add(store.KeyOf(d.ID, plan), t.env.Now())
	t.add(d, j)
	t.rules.accepted(d)
	t.refreshLevels(t.env.Now())
	return d, nil
}

// setDatacenters fills in the datacenters of a job that names none: every datacenter that its client may use. Called
// under the lock.
func (t *term) setDatacenters(spec *protocol.JobSpec, rights *Rights) error {
	if len(spec.Datacenters) > 0 {
		return nil
	}
	now := t.env.Now()
	// A datacenter is expected if it was registered at the previous gate, and is about to register here.
	if datacenter := t.members.expected(now); datacenter != "" {
		return &rpc.RemoteError{
			Code: rpc.Busy, Detail: "datacenter " + datacenter + " has not registered yet since this gate leads",
			// The wait doubles with each attempt, so that a client's ten attempts last longer than registerWithin.
			RetryAfter: min(max(now.Sub(t.members.began), registerWithin/50), registerWithin/5),
		}
	}
	registered := t.members.names(now)
	spec.Datacenters = slices.DeleteFunc(registered, func(name string) bool { return !mayUse(rights, name) })
	if len(spec.Datacenters) == 0 {
		return rpc.Errorf(rpc.Busy, "no datacenter has registered yet")
	}
	return nil
}

// newID returns a random id that no kept job has.
func (t *term) newID() string {
	for {
		id := "j" + strconv.FormatUint(t.env.Rand().Uint64()>>30, 36)
		if t.jobs[id] == nil && t.unreadable[id] == nil {
			return id
		}
	}
}
