package model

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// user is a client's process.
type user struct {
	name            string
	unattendedLimit time.Duration // how long the client's jobs may run while nobody follows them; see client.Config
}

// RecordClient records the node and the configuration of a client.
func (m *Model) RecordClient(c *client.Client, node string, config *client.Config) {
	m.locked(func() { m.clients[c] = &user{node, config.CancelUnattended} })
}

// call is one call of a client, with its retries. It is recorded when it begins.
type call struct {
	by           *user
	rights       gateconfig.Rights // the client's rights when the call began
	changedTeam  bool              // the client has changed its team since the call began
	began, ended time.Duration
	endEvent     event // the node and the simulator's step at which the call ended
	err          error
}

var errOpen = errors.New("no response yet")

// recordCall makes a call by running f, and stores its details in made and its response in response. record adds the
// call to the model, and is called under the lock.
func recordCall[T any](
	m *Model, c *client.Client, made *call, response *T, record func(), f func() (T, error),
) (T, error) {
	m.locked(func() {
		by := cmp.Or(m.clients[c], &user{})
		*made = call{by: by, rights: m.rightsOf(by.name), began: m.faults.now(), ended: never, err: errOpen}
		record()
	})
	out, err := f()
	m.locked(func() {
		*response, made.err, made.ended, made.endEvent = out, err, m.faults.now(), m.eventNow(made.by.name)
		made.changedTeam = m.rightsOf(made.by.name).Group != made.rights.Group
	})
	return out, err
}

type submission struct {
	call
	key      string
	spec     protocol.JobSpec
	response protocol.Submitted
}

// Submit submits a job, with its name as the key.
func (m *Model) Submit(ctx context.Context, c *client.Client, spec protocol.JobSpec) (protocol.Submitted, error) {
	s := &submission{key: spec.Name, spec: clone(&spec)}
	response, err := recordCall(m, c, &s.call, &s.response, func() { m.submissions = append(m.submissions, s) },
		func() (protocol.Submitted, error) { return c.Submit(ctx, s.key, spec) })
	if err == nil {
		m.locked(func() { m.accept(s) })
	}
	return response, err
}

// accept records the specification of an accepted job. If the gate already knew the job's key, any submission with that
// key may have created the job, so the earliest one counts as its beginning.
func (m *Model) accept(s *submission) {
	j := m.job(s.response.Job)
	if j.submitted != nil {
		return
	}
	first := *s
	for _, other := range m.submissions {
		if other.key == s.key && s.response.Known {
			first.began = min(first.began, other.began)
		}
	}
	j.submitted, j.spec = &first, clone(&s.spec)
	if s.rights.Check != nil {
		_ = s.rights.Check(&j.spec) // Check may add restrictions to the spec; checkSubmissions checks its error
	}
}

func clone(spec *protocol.JobSpec) (out protocol.JobSpec) {
	_ = wire.Unmarshal(wire.Marshal(spec), &out) // what was just encoded can be decoded
	return out
}

// Team returns the group for which a job was submitted; it is empty if that is not known.
func (m *Model) Team(job string) (team string) {
	m.locked(func() {
		if s := m.job(job).submitted; s != nil && !s.changedTeam {
			team = s.rights.Group
		}
	})
	return team
}

type query struct {
	call
	status protocol.JobStatus
}

// Status asks for the status of a job.
func (m *Model) Status(ctx context.Context, c *client.Client, job string) (protocol.JobStatus, error) {
	q := &query{}
	return recordCall(m, c, &q.call, &q.status, func() { m.job(job).queries = append(m.job(job).queries, q) },
		func() (protocol.JobStatus, error) { return c.Status(ctx, job) })
}

type cancellation struct {
	call
	reason   string
	cause    protocol.CancelCause
	response protocol.Cancelling
}

// Cancel cancels a job, for a cause that follows from the job and the reason.
func (m *Model) Cancel(ctx context.Context, c *client.Client, job, reason string) (protocol.Cancelling, error) {
	causes := []protocol.CancelCause{protocol.CancelByUser, protocol.CancelByThreshold, protocol.CancelUnguarded}
	cause := causes[choice.HashString(0, job+reason)%uint64(len(causes))]
	return m.CancelWith(ctx, c, protocol.Cancel{Job: job, Reason: reason, Cause: cause})
}

// CancelWith is like Cancel, for any cause.
func (m *Model) CancelWith(ctx context.Context, c *client.Client, in protocol.Cancel) (protocol.Cancelling, error) {
	x, job := &cancellation{reason: in.Reason, cause: in.Cause}, in.Job
	return recordCall(m, c, &x.call, &x.response, func() { m.job(job).cancels = append(m.job(job).cancels, x) },
		func() (protocol.Cancelling, error) { return c.CancelWith(ctx, in) })
}

type change struct {
	call
	request  protocol.Change
	response protocol.Changed
}

// Change changes the load of a job.
func (m *Model) Change(ctx context.Context, c *client.Client, request protocol.Change) (protocol.Changed, error) {
	x, job := &change{request: request}, request.Job
	return recordCall(m, c, &x.call, &x.response, func() { m.job(job).changes = append(m.job(job).changes, x) },
		func() (protocol.Changed, error) { return c.Change(ctx, request) })
}

// MayChange reports whether a job's plans may differ from the submitted plans.
func (m *Model) MayChange(job string) (may bool) {
	m.locked(func() { may = len(m.job(job).changes) > 0 })
	return may
}

// ExpectAllCounted requires that the result of a job counts every request. Call it if the scenario disturbs no worker
// or manager.
func (m *Model) ExpectAllCounted(job string) { m.locked(func() { m.job(job).undisturbed = true }) }

// ExpectChangesArrive requires that all workers follow all changes of a job. Call it if the scenario makes the changes
// early enough for that.
func (m *Model) ExpectChangesArrive(job string) { m.locked(func() { m.job(job).changesArrive = true }) }

// clientReceipt is a value that a client has received, with the time and the event of its arrival.
type clientReceipt[T any] struct {
	value     T
	at        time.Duration
	arrivedIn event
}

// follower is a session, and what one subscription to it has received.
type follower struct {
	call
	session   *client.Session
	statuses  []*clientReceipt[protocol.JobStatus]
	workflows []*clientReceipt[protocol.WorkflowResult]
	results   []*clientReceipt[protocol.JobResult]
	windows   []*clientReceipt[[]stats.Window]
}

// Follow records a session. The caller must subscribe the callbacks to it.
func (m *Model) Follow(c *client.Client, session *client.Session) client.Callbacks {
	f := &follower{session: session}
	m.locked(func() {
		by, j := cmp.Or(m.clients[c], &user{}), m.job(session.Job())
		f.call = call{by: by, rights: m.rightsOf(by.name), began: m.faults.now()}
		j.followers = append(j.followers, f)
	})
	return client.Callbacks{
		Status: into(m, f, &f.statuses), Result: into(m, f, &f.workflows), Final: into(m, f, &f.results),
		Windows: into(m, f, &f.windows),
	}
}

// into returns a callback that appends each value that the follower receives to list.
func into[T any](m *Model, f *follower, list *[]*clientReceipt[T]) func(T) {
	return func(value T) {
		m.locked(func() { *list = append(*list, &clientReceipt[T]{value, m.faults.now(), m.eventNow(f.by.name)}) })
	}
}

// statuses yields all statuses of a job that clients were told.
func (j *job) statuses(yield func(clientReceipt[*protocol.JobStatus]) bool) {
	for _, f := range j.followers {
		for i := range f.statuses {
			s := f.statuses[i]
			if !yield(clientReceipt[*protocol.JobStatus]{&s.value, s.at, s.arrivedIn}) {
				return
			}
		}
	}
	for _, q := range j.queries {
		if q.err == nil && !yield(clientReceipt[*protocol.JobStatus]{&q.status, q.ended, q.endEvent}) {
			return
		}
	}
}

// finalStatus returns the first terminal status of a job that any client received; its value is nil if there is none.
func (j *job) finalStatus() clientReceipt[*protocol.JobStatus] {
	first := clientReceipt[*protocol.JobStatus]{at: never}
	for s := range j.statuses {
		if s.value.State.Terminal() && s.at < first.at {
			first = s
		}
	}
	return first
}

// results returns all revisions of a job's result that clients were told.
func (j *job) results() (all []clientReceipt[*protocol.JobResult]) {
	for _, f := range j.followers {
		for i := range f.results {
			r := f.results[i]
			all = append(all, clientReceipt[*protocol.JobResult]{&r.value, r.at, r.arrivedIn})
		}
	}
	return all
}
