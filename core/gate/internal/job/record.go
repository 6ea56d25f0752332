package job

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/internal/handover"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// history keeps the incident record of a job. No decision depends on it, and it never asks for a checkpoint.
type history struct {
	record *incident.Record // views share it, so it is replaced and never changed
	terms  []uint64         // of the managers, in the order of the datacenters; 0: none was seen
}

// Fields implements wire.Message.
func (h *history) Fields(c *wire.Coder) {
	wire.Optional(c, 1, &h.record)
	c.Uint64s(2, &h.terms)
}

// ManagerProfile is what the incident record needs to know of a manager.
type ManagerProfile struct {
	incident.Datacenter
	Gap     time.Duration // from the last message of its predecessor to its own first one
	Standby bool          // the predecessor ran in another place
	Leaving bool
}

// Silence is for how long an absent manager has sent nothing.
type Silence struct {
	Datacenter string
	For        time.Duration
	Ended      time.Duration // how long ago it has returned, which is a part of For; 0: it has not
}

// beginHistory begins a record, unless the job has one. partial means that an older gate had the job.
func (j *Job) beginHistory(partial bool) {
	s, ms := j.spec, incident.MillisOf
	if h := j.history; h.record != nil && len(h.terms) == len(s.Datacenters) &&
		len(h.record.Datacenters) == len(s.Datacenters) {
		return
	}
	r := &incident.Record{
		Version: incident.Version, Durable: j.config.Ledger, Partial: partial,
		Deadline: ms(s.Deadline), ResultWait: ms(s.ResultWait), Stuck: ms(s.Stuck), Window: ms(s.Windows.Size),
		Extensions: s.Extensions, Extension: ms(s.Extension), LostWorkers: s.LostWorkers.String(),
	}
	if j.config.SharedLedger {
		r.Lease = ms(j.config.Lease)
	}
	for _, w := range pointers(s.Workflows) {
		size := incident.Workflow{Duration: ms(w.Plan.Duration), Cores: w.Cores}
		switch {
		case w.Plan.Validate() != nil: // of a damaged ledger
		case w.Plan.Closed:
			size.Users = w.Plan.Users()
		default:
			size.Arrivals = w.Plan.Arrivals()
		}
		for _, name := range w.After {
			size.After = append(size.After, uint64(j.workflowIndex(name)))
		}
		r.Workflows = append(r.Workflows, size)
	}
	for _, name := range s.Datacenters {
		r.Datacenters = append(r.Datacenters, incident.Datacenter{Name: name})
	}
	j.history = history{r, make([]uint64, len(s.Datacenters))}
}

func (j *Job) workflowIndex(name string) uint32 {
	i := slices.IndexFunc(j.spec.Workflows, func(w protocol.WorkflowSpec) bool { return w.Name == name })
	return uint32(max(i, 0))
}

// age converts a time of the job's clock to one of its record.
func (j *Job) age(at stats.Time) incident.Millis {
	return incident.MillisOf(max(at.Sub(j.acceptedAt), 0))
}

// edit replaces the record by a copy, whose events may be changed until the end of the step.
func (h *history) edit() *incident.Record {
	r := *h.record
	r.Events = slices.Clone(r.Events)
	h.record = &r
	return &r
}

// levelKinds returns the events of the backpressure levels, by level.
func levelKinds() []incident.Kind {
	return []incident.Kind{backpressure.Throttle: incident.Throttle, incident.Batch, incident.Reject}
}

// add adds an event. A full record drops its oldest level, since these may change all the time, or else an event from
// its middle: the first ones may have the cause, and the last ones the effect.
func (h *history) add(e incident.Event) {
	r := h.edit()
	if len(r.Events) >= incident.MaxEvents {
		drop := slices.IndexFunc(r.Events, func(e incident.Event) bool {
			return !e.Ongoing && slices.Contains(levelKinds(), e.Kind)
		})
		if drop < 0 {
			drop = incident.MaxEvents / 2
		}
		r.Events, r.Omitted = slices.Delete(r.Events, drop, drop+1), r.Omitted+1
	}
	r.Events = append(r.Events, e)
}

// ongoing returns the index of an event that has not ended, or -1.
func (h *history) ongoing(kind incident.Kind, datacenter string) int {
	for i, e := range pointers(h.record.Events) {
		if e.Ongoing && e.Kind == kind && e.Datacenter == datacenter {
			return i
		}
	}
	return -1
}

// track begins the event of a condition that holds, or ends that of one that does not, at a time.
func (h *history) track(kind incident.Kind, datacenter string, holds bool, at incident.Millis) {
	switch i := h.ongoing(kind, datacenter); {
	case holds && i < 0:
		h.add(incident.Event{Kind: kind, Datacenter: datacenter, From: at, Until: at, Ongoing: true})
	case !holds && i >= 0:
		e := &h.edit().Events[i]
		e.Until, e.Ongoing = max(at, e.From), false
	}
}

// trackConditions tracks the level, the ledger and the silence of managers.
func (h *history) trackConditions(now *Now, at incident.Millis) {
	if len(h.record.Events)+len(now.Silent) == 0 && now.Level == backpressure.None && now.Failure == nil {
		return
	}
	for level := backpressure.Throttle; level <= backpressure.Reject; level++ {
		h.track(levelKinds()[level], "", now.Level == level, at)
	}
	h.track(incident.LedgerFailed, "", now.Failure != nil, at)
	for _, d := range pointers(h.record.Datacenters) {
		i, since := slices.IndexFunc(now.Silent, func(s Silence) bool { return s.Datacenter == d.Name }), at
		if i >= 0 {
			since = max(at-incident.MillisOf(now.Silent[i].For), 0)
		}
		h.track(incident.ManagerSilent, d.Name, i >= 0, since)
		if i >= 0 && now.Silent[i].Ended > 0 {
			h.track(incident.ManagerSilent, d.Name, false, at-incident.MillisOf(now.Silent[i].Ended))
		}
	}
}

// Incident returns the job's record, with the conditions that have begun or ended since its last step.
func (v *View) Incident(now Now) *incident.Record {
	h := history{record: v.record}
	if v.Stage < Ended {
		h.trackConditions(&now, incident.MillisOf(now.Time.Sub(v.AcceptedAt)))
	}
	return h.record
}

// applyAndRecord applies an event, and records what it says about the cluster until the job ends.
func (j *Job) applyAndRecord(event Event) {
	if j.stage >= Ended {
		event.apply(j)
		return
	}
	at := j.age(j.now.Time)
	instant := func(kind incident.Kind) { j.history.add(incident.Event{Kind: kind, From: at, Until: at}) }
	j.recordManagers(at)
	j.history.trackConditions(&j.now, at)
	ending, changes := j.ending.state, len(j.changes)
	event.apply(j)
	switch e := event.(type) {
	case Entries:
		for _, report := range pointers(e.Reports) {
			j.recordReport(report.Source)
		}
	case Resume:
		j.history.add(incident.Event{Kind: incident.GateReplaced, From: j.age(e.StoredAt), Until: at})
	case Shutdown:
		instant(incident.GateStopped)
		return
	case Request:
		if j.effects.Err == nil && j.effects.Refusal == nil {
			j.recordRequest(e.Message, at)
		}
	case Change:
		if len(j.changes) > changes {
			instant(map[load.Action]incident.Kind{
				load.SetRate: incident.RateChanged, load.Pause: incident.Paused, load.Resume: incident.Resumed,
			}[e.Action])
		}
	}
	if j.ending.state == protocol.JobCancelled && ending != protocol.JobCancelled {
		instant(incident.Cancelled)
	}
	if j.history.record.Started == 0 && j.StartedAt() != 0 {
		j.history.edit().Started = max(j.age(j.StartedAt()), 1)
	}
}

// maxReporters bounds Job.reportedAt.
const maxReporters = 1 << 14

// recordReport records a sign of life of a worker.
func (j *Job) recordReport(worker stats.Source) {
	if j.reportedAt == nil || len(j.reportedAt) >= maxReporters {
		j.reportedAt = map[uint64]stats.Time{}
	}
	j.reportedAt[worker.Incarnation] = j.now.Time
}

// recordManagers records the datacenters until the load begins, and each manager that replaces another.
func (j *Job) recordManagers(at incident.Millis) {
	h := &j.history
	for i, name := range j.spec.Datacenters {
		m := j.now.Managers[name]
		if m.Profile == nil {
			continue
		}
		known := &h.record.Datacenters[i]
		if (h.record.Started == 0 || known.Cores == 0) && *known != m.Profile.Datacenter {
			r := h.edit()
			r.Datacenters = slices.Clone(r.Datacenters)
			r.Datacenters[i] = m.Profile.Datacenter
		}
		if h.terms[i] != 0 && h.terms[i] != m.Term {
			h.replaceManager(m.Profile, at)
		}
		h.terms[i] = m.Term
		h.track(incident.ManagerStopped, name, m.Profile.Leaving, at)
	}
}

// replaceManager records a new manager. The event includes the silence of its predecessor.
func (h *history) replaceManager(m *ManagerProfile, at incident.Millis) {
	e := incident.Event{
		Kind: incident.ManagerRestarted, Datacenter: m.Name, From: max(at-incident.MillisOf(m.Gap), 0), Until: at,
	}
	if m.Standby {
		e.Kind = incident.ManagerReplaced
	}
	if i := h.ongoing(incident.ManagerSilent, m.Name); i >= 0 {
		h.edit().Events[i] = e
		return
	}
	h.add(e)
}

// recordRequest records what a manager's request, which the job has accepted, says about a worker.
func (j *Job) recordRequest(request wire.Message, at incident.Millis) {
	switch in := request.(type) {
	case *protocol.CloseStream:
		if j.accounting.Of(in.Stream).Final {
			return
		}
		kind := incident.WorkerLost
		switch {
		case in.CutOff:
			kind = incident.WorkerCutOff
		case handover.IsReason(in.Reason):
			kind = incident.WorkerLeft
		case in.MayRun > 0:
			kind = incident.WorkerRestarted
		}
		j.recordAttempt(kind, in.Stream, min(j.lastSignOfLife(in.Incarnation), at), at)
	case *protocol.Refused:
		j.recordAttempt(incident.WorkerReturned, in.Stream, at, at)
	case *protocol.NextAttempt:
		next := in.Stream
		next.Attempt++
		j.recordAttempt(incident.SuccessorOpened, next, at, at)
	}
}

// lastSignOfLife returns when a worker has last reported. If it never did to this gate, that is when the previous gate
// was lost, or when the load began.
func (j *Job) lastSignOfLife(incarnation uint64) incident.Millis {
	if at, found := j.reportedAt[incarnation]; found {
		return j.age(at)
	}
	at := j.history.record.Started
	for _, e := range pointers(j.history.record.Events) {
		if e.Kind == incident.GateReplaced {
			at = max(at, e.From)
		}
	}
	return at
}

// recordAttempt adds an event of an attempt's worker: once, although requests are repeated, and although the worker
// may run several workflows.
func (j *Job) recordAttempt(kind incident.Kind, stream stats.Stream, from, until incident.Millis) {
	const sameMoment = 100
	e := incident.Event{
		Kind: kind, From: from, Until: until, Datacenter: stream.Datacenter,
		Worker: j.accounting.Of(stream).Source.Worker, Workflow: j.workflowIndex(stream.Workflow),
		Shard: stream.Shard, Attempt: stream.Attempt,
	}
	if !slices.ContainsFunc(j.history.record.Events, func(o incident.Event) bool {
		return o.Kind == kind && o.Datacenter == e.Datacenter && o.Worker == e.Worker &&
			(from-o.From < sameMoment || o.Workflow == e.Workflow && o.Shard == e.Shard && o.Attempt == e.Attempt)
	}) {
		j.history.add(e)
	}
}
