package job

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// recordRevision is the incident.Record.Revision that a gate of this version writes.
const recordRevision = 1

// history keeps the incident record of a job: the outages and other events from which the simulator can reproduce a
// real run. No decision depends on it, and a change of it never causes a write to the ledger by itself.
type history struct {
	record *incident.Record // shared with the job's Views (snapshots), so it is replaced and never changed
	terms  []uint64         // the managers' terms, in the order of the datacenters; 0: no manager was seen

	// The remaining fields are not stored in the ledger.
	acceptedAt stats.Time
	pushed     *incident.Record      // the record that clients have
	profiles   []*ManagerProfile     // for each datacenter, the last profile whose Absences were recorded
	reportedAt map[uint64]stats.Time // by worker incarnation: the latest time that its entries cover
	loadUntil  stats.Time            // the end of the newest window of which entries have arrived
}

// Fields implements wire.Message.
func (h *history) Fields(c *wire.Coder) {
	wire.Optional(c, 1, &h.record)
	c.Uint64s(2, &h.terms)
}

// ManagerProfile is what the incident record needs to know of a manager.
type ManagerProfile struct {
	incident.Datacenter
	Gap     time.Duration // time from the previous manager's last message to this manager's first
	Standby bool          // the previous manager ran on another machine or address
	Leaving bool          // the manager is shutting down

	Absences []incident.Event // its workers that were silent, were lost or have left
}

// Outage is an interval in which the gate has stalled, or its ledger has failed or hung.
type Outage struct {
	Kind        incident.Kind
	From, Until stats.Time
	Ongoing     bool
}

// Silence is for how long an absent manager has sent nothing.
type Silence struct {
	Datacenter string
	For        time.Duration
	Ended      time.Duration // time since the manager returned, included in For; 0 if it is still absent
}

// beginHistory begins an incident record, unless the job has a record. partial means that the job was stored without a
// record, so its earlier events are unknown.
func (j *Job) beginHistory(partial bool) {
	s, ms := j.spec, incident.MillisOf
	j.history.acceptedAt, j.history.profiles = j.acceptedAt, make([]*ManagerProfile, len(s.Datacenters))
	if h := j.history; h.record != nil && len(h.terms) == len(s.Datacenters) &&
		len(h.record.Datacenters) == len(s.Datacenters) {
		return
	}
	r := &incident.Record{
		Version: incident.Version, Revision: recordRevision, Durable: j.config.Ledger, Partial: partial,
		Deadline: ms(s.Deadline), ResultWait: ms(s.ResultWait), Stuck: ms(s.Stuck), Window: ms(s.Windows.Size),
		Extensions: s.Extensions, Extension: ms(s.Extension), LostWorkers: s.LostWorkers.String(),
	}
	if j.config.SharedLedger {
		r.Lease = ms(j.config.Lease)
	}
	for _, w := range pointers(s.Workflows) {
		size := incident.Workflow{Duration: ms(w.Plan.Duration), Cores: w.Cores}
		switch {
		case w.Plan.Validate() != nil: // only a damaged ledger can hold an invalid plan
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
	j.history.record, j.history.terms = r, make([]uint64, len(s.Datacenters))
}

func (j *Job) workflowIndex(name string) uint32 {
	i := slices.IndexFunc(j.spec.Workflows, func(w protocol.WorkflowSpec) bool { return w.Name == name })
	return uint32(max(i, 0))
}

// age converts a time of the job's clock to a time of its record.
func (h *history) age(at stats.Time) incident.Millis {
	return incident.MillisOf(max(at.Sub(h.acceptedAt), 0))
}

// edit replaces the record by a copy and returns the copy. Its events may be changed until the job has handled its
// current input.
func (h *history) edit() *incident.Record {
	r := *h.record
	r.Events = slices.Clone(r.Events)
	h.record = &r
	return &r
}

// levelKinds returns the kind of event for each backpressure level, indexed by level.
func levelKinds() []incident.Kind {
	return []incident.Kind{backpressure.Throttle: incident.Throttle, incident.Batch, incident.Reject}
}

// add adds an event. A full record first drops its oldest finished event about a backpressure level or an idle worker,
// since these may be frequent. If there is none, it drops the middle event: the first events may show the cause of an
// incident, and the last events the effect.
func (h *history) add(e incident.Event) {
	r := h.edit()
	if len(r.Events) >= incident.MaxEvents {
		drop := slices.IndexFunc(r.Events, func(e incident.Event) bool {
			return !e.Ongoing && (slices.Contains(levelKinds(), e.Kind) || slices.Contains(idleKinds(), e.Kind))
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

// track begins an event at the given time if its condition holds, and otherwise ends the event at that time.
func (h *history) track(kind incident.Kind, datacenter string, holds bool, at incident.Millis) {
	switch i := h.ongoing(kind, datacenter); {
	case holds && i < 0:
		h.add(incident.Event{Kind: kind, Datacenter: datacenter, From: at, Until: at, Ongoing: true})
	case !holds && i >= 0:
		e := &h.edit().Events[i]
		e.Until, e.Ongoing = max(at, e.From), false
	}
}

// overlapping returns the index of an event that has one of the given kinds, overlaps e in time, and is about the same
// node as e. It returns -1 if there is none.
func (h *history) overlapping(e incident.Event, kinds ...incident.Kind) int {
	return slices.IndexFunc(h.record.Events, func(o incident.Event) bool {
		return o.Datacenter == e.Datacenter && o.Worker == e.Worker && slices.Contains(kinds, o.Kind) &&
			(o.Ongoing || o.Until >= e.From) && (e.Ongoing || e.Until >= o.From)
	})
}

// set replaces the event at an index, unless it is the same.
func (h *history) set(i int, e incident.Event) {
	if h.record.Events[i] != e {
		h.edit().Events[i] = e
	}
}

// last returns the index of the last event of a kind, or -1.
func (h *history) last(kind incident.Kind) int {
	for i, e := range slices.Backward(h.record.Events) {
		if e.Kind == kind {
			return i
		}
	}
	return -1
}

// recordOutage adds an outage, or updates its event.
func (h *history) recordOutage(o Outage) {
	if o.Until <= h.acceptedAt {
		return
	}
	e := incident.Event{Kind: o.Kind, From: h.age(o.From), Until: h.age(o.Until), Ongoing: o.Ongoing}
	if o.Kind == incident.LedgerFailed && h.wasGateStalled(e) {
		return
	}
	if e.Ongoing {
		e.Until = e.From
	}
	i := h.overlapping(e, e.Kind)
	if i < 0 {
		h.add(e)
		return
	}
	known := h.record.Events[i]
	e.From, e.Until = min(e.From, known.From), max(e.Until, known.Until)
	h.set(i, e)
}

// wasGateStalled reports whether an event lies within a stall of the gate. To a gate that stalls, its ledger seems to
// hang.
func (h *history) wasGateStalled(e incident.Event) bool {
	return slices.ContainsFunc(h.record.Events, func(o incident.Event) bool {
		return o.Kind == incident.GateStalled && e.From >= o.From-outageTolerance && e.Until <= o.Until+outageTolerance
	})
}

// outageTolerance is by how much the times of one outage may differ between the nodes that report it: about two
// heartbeats.
const outageTolerance incident.Millis = 2000

// trackConditions tracks the backpressure level, the outages and the silence of managers. It also corrects the time at
// which the previous gate was lost, which is known better once the managers have registered.
func (h *history) trackConditions(now *Now) {
	if len(h.record.Events)+len(now.Silent)+len(now.Outages) == 0 && now.Level == backpressure.None {
		return
	}
	at := h.age(now.Time)
	for level := backpressure.Throttle; level <= backpressure.Reject; level++ {
		h.track(levelKinds()[level], "", now.Level == level, at)
	}
	for _, o := range now.Outages {
		h.recordOutage(o)
	}
	if i := h.last(incident.GateReplaced); i >= 0 {
		if e, seen := h.record.Events[i], h.age(now.PredecessorSeen); e.From < seen && seen <= e.Until {
			h.edit().Events[i].From = seen
		}
	}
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

// StatusWithIncident returns the job's status with its record, which includes the conditions that have begun or ended
// since its last step.
func (v *View) StatusWithIncident(now Now) *protocol.JobStatus {
	status, h := v.Status(now.Time, now.Level), history{record: v.record, acceptedAt: v.AcceptedAt}
	if v.Stage < Ended {
		h.trackConditions(&now)
		r := h.edit()
		r.Planned, r.Sent = status.Planned, status.Totals.Sent()
	}
	status.Incident, status.Measured = h.record, v.totals.Measured()
	return status
}

// applyAndRecord applies an event, and records what it says about the cluster until the job ends.
func (j *Job) applyAndRecord(event Event) {
	if j.stage >= Ended {
		event.apply(j)
		return
	}
	h := &j.history
	at := h.age(j.now.Time)
	instant := func(kind incident.Kind) { h.add(incident.Event{Kind: kind, From: at, Until: at}) }
	if e, is := event.(Resume); is {
		h.track(incident.LedgerFailed, "", false, h.age(e.StoredAt))
		h.add(incident.Event{Kind: incident.GateReplaced, From: h.age(e.StoredAt), Until: at})
	}
	j.recordManagers(at)
	h.trackConditions(&j.now)
	j.recordWorkers(at)
	if e, is := event.(Queued); is && j.stage == Active {
		j.recordQueued(e, at)
	}
	ending, changes := j.ending.state, len(j.changes)
	event.apply(j)
	switch e := event.(type) {
	case Entries:
		j.recordReports(e.Reports)
	case Split:
		j.recordDequeued(at)
	case Shutdown:
		requested := cmp.Or(j.now.StopRequested, j.now.Time)
		h.add(incident.Event{Kind: incident.GateStopped, From: h.age(requested), Until: at})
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
	j.recordStart()
}

// recordStart records when the load began.
func (j *Job) recordStart() {
	if h := &j.history; h.record.Started == 0 && j.StartedAt() != 0 {
		h.edit().Started = max(h.age(j.StartedAt()), 1)
	}
}

// isQueue reports whether an event is a wait in the queue that has not ended.
func isQueue(e incident.Event) bool {
	return e.Ongoing && (e.Kind == incident.Queued || e.Kind == incident.QueuedForCores)
}

// recordQueued records that a start, a set of workflows that begin together, waits in the queue, and why. After a
// restart of the gate, the recorded reason is kept until all of the job's managers have registered again.
func (j *Job) recordQueued(q Queued, at incident.Millis) {
	h := &j.history
	e := incident.Event{
		Kind: incident.Queued, From: at, Until: at, Ongoing: true, Workflow: uint32(q.Start.Workflows[0]),
	}
	if q.Missing { // a datacenter is absent, or has too few cores
		e.Kind = incident.QueuedForCores
	}
	i := slices.IndexFunc(h.record.Events, func(o incident.Event) bool {
		return isQueue(o) && o.Workflow == e.Workflow
	})
	if i < 0 {
		h.add(e)
		return
	}
	unregistered := func(datacenter string) bool { return j.now.Managers[datacenter].Profile == nil }
	if h.record.Events[i].Kind == e.Kind || j.restoredAt != 0 && slices.ContainsFunc(j.spec.Datacenters, unregistered) {
		return
	}
	before := &h.edit().Events[i]
	before.Until, before.Ongoing = at, false
	h.add(e)
}

// recordDequeued ends the waits of the workflows that have begun.
func (j *Job) recordDequeued(at incident.Millis) {
	for i, e := range j.history.record.Events {
		if isQueue(e) && int(e.Workflow) < len(j.workflows) && j.workflows[e.Workflow].openedAt != 0 {
			e.Until, e.Ongoing = at, false
			j.history.set(i, e)
		}
	}
}

// recordResult adds the totals of a result to the record, and returns the record. If the previous gate accepted a
// cancellation but could not store it, recordResult dates the cancellation to when the load stopped.
func (j *Job) recordResult(result *protocol.JobResult) *incident.Record {
	h := &j.history
	r := h.edit()
	// Books is the accounting of the planned arrivals. It is Balanced if each of them is accounted for.
	r.Planned, r.Sent, r.Complete = result.Planned, result.Books.Sum.Applied.Sent(), result.Books.Balanced()
	stoppedEarlier := h.loadUntil != 0 && h.loadUntil < j.restoredAt &&
		len(j.datacenters(func(x *share) bool { return x.result.Cancelled })) > 0
	if i := h.last(incident.Cancelled); i >= 0 && stoppedEarlier {
		at := min(r.Events[i].From, max(h.age(h.loadUntil), r.Started))
		r.Events[i].From, r.Events[i].Until = at, at
	}
	return r
}

// recordManagers records the profile of each datacenter, which it updates until the load begins. It also records each
// manager that replaces another.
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
