package incidents

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// Fault is something that a Script, the simulator's version of a real incident, does to the cluster or the job.
type Fault struct {
	Kind        incident.Kind // the kind of event that the fault is to cause
	From, Until time.Duration // since the job was accepted
	Permanent   bool          // the node does not return
	Graceful    bool          // the node is shut down, and does not crash
	// The leader's standbys are down as well, which explains why none of them took over in time.
	Standbys   bool
	Datacenter int // an index in the datacenters of the incident's record
	// Workflow and Shard select the worker that runs that shard at the time. For idle workers, Shard is an index.
	Workflow, Shard int
}

// HandOver is how long a worker or gate of a script lets load run after its shutdown was requested.
const HandOver = time.Second

func managerKinds() []incident.Kind {
	return []incident.Kind{incident.ManagerRestarted, incident.ManagerReplaced, incident.ManagerSilent}
}

func workerKinds() []incident.Kind {
	return []incident.Kind{
		incident.WorkerLost, incident.WorkerRestarted, incident.WorkerLeft, incident.WorkerCutOff,
		incident.WorkerSilent,
	}
}

func idleKinds() []incident.Kind {
	return []incident.Kind{incident.IdleSilent, incident.IdleLost, incident.IdleLeft, incident.NoWorkers}
}

func queueKinds() []incident.Kind { return []incident.Kind{incident.Queued, incident.QueuedForCores} }

func levelKinds() []incident.Kind {
	return []incident.Kind{incident.Throttle, incident.Batch, incident.Reject}
}

func clientKinds() []incident.Kind {
	return []incident.Kind{incident.Cancelled, incident.RateChanged, incident.Paused, incident.Resumed}
}

// OfWorker reports whether the fault is the failure of a worker.
func (f Fault) OfWorker() bool { return slices.Contains(workerKinds(), f.Kind) || f.OfIdleWorkers() }

// OfIdleWorkers reports whether the fault is the failure of workers that run no load of the job.
func (f Fault) OfIdleWorkers() bool { return slices.Contains(idleKinds(), f.Kind) }

// KeepsJobQueued reports whether the fault keeps the job in the queue from its acceptance on.
func (f Fault) KeepsJobQueued() bool { return slices.Contains(queueKinds(), f.Kind) }

// OfClient reports whether the fault is a request of a client.
func (f Fault) OfClient() bool { return slices.Contains(clientKinds(), f.Kind) }

// IsLevel reports whether the fault raises the backpressure level.
func (f Fault) IsLevel() bool { return slices.Contains(levelKinds(), f.Kind) }

// isOfDatacenter reports whether a kind of event is about one datacenter.
func isOfDatacenter(kind incident.Kind) bool {
	return kind == incident.ManagerStopped || slices.Contains(managerKinds(), kind) || Fault{Kind: kind}.OfWorker()
}

// find returns the first event that has one of the given kinds and overlaps a time span, or nil. datacenter is "" for
// events that belong to no datacenter, such as the failure of a gate.
func (in *Incident) find(datacenter string, from, until incident.Millis, kinds ...incident.Kind) *incident.Event {
	for i, e := range in.Record.Events {
		if e.Datacenter == datacenter && slices.Contains(kinds, e.Kind) && e.From <= until &&
			(e.Until >= from || e.Ongoing) {
			return &in.Record.Events[i]
		}
	}
	return nil
}

// dispatch is the longest time that a job takes to begin if it does not wait in the queue.
const dispatch = 2 * time.Second

// queueFault returns the fault that has kept the job in the queue before its load began. Of several causes, the last
// counts. If the job never began, the fault lasts until after the end of the job's record.
func (in *Incident) queueFault() (f Fault, waited bool) {
	const beyond = 4 * time.Second // how long the fault outlasts the record
	started, latest := in.Record.Started, in.Elapsed
	for _, e := range in.Record.Events {
		latest = max(latest, e.Until)
		if slices.Contains(queueKinds(), e.Kind) && (started == 0 || e.From < started) {
			f.Kind = e.Kind
		}
	}
	f.Until = started.Duration()
	if started == 0 {
		f.Until = latest.Duration() + beyond
	}
	return f, f.Kind != "" && f.Until > dispatch
}

// origin returns the time in the job's record that becomes time 0 of the script. If the job has waited in the queue,
// that is when it was accepted. Otherwise it is when its load began.
func (in *Incident) origin() time.Duration {
	if _, waited := in.queueFault(); waited {
		return 0
	}
	return in.Record.Started.Duration()
}

// faults returns the causes of the incident's events in order, with times since its origin.
func (in *Incident) faults(s *Script) (faults []Fault) {
	origin, early := in.origin(), 0
	if f, waited := in.queueFault(); waited {
		faults = append(faults, f)
	}
	for _, e := range in.Record.Events {
		f, isCause := in.faultOf(e, s)
		switch {
		case !isCause:
		case f.Until < origin-dispatch && !f.Permanent:
			early++
		default:
			f.From, f.Until = max(f.From-origin, 0), max(f.Until-origin, 0)
			faults = append(faults, f)
		}
	}
	if origin > dispatch {
		s.note("without the %s before the load began, and %s in that time", seconds(origin),
			textfmt.Plural(early, "fault"))
	}
	if in.waitedLater() {
		s.note("without the other jobs, for which a later workflow has waited")
	}
	slices.SortStableFunc(faults, func(a, b Fault) int { return cmp.Compare(a.From, b.From) })
	return faults
}

// waitedLater reports whether a workflow has waited for other jobs after the load of the job had begun.
func (in *Incident) waitedLater() bool {
	return in.Record.Started > 0 && slices.ContainsFunc(in.Record.Events, func(e incident.Event) bool {
		return e.Kind == incident.Queued && e.From >= in.Record.Started && (in.end(e)-e.From).Duration() > dispatch
	})
}

// end returns until when an event is known to have lasted.
func (in *Incident) end(e incident.Event) incident.Millis {
	if e.Ongoing {
		return max(in.Elapsed, e.From)
	}
	return e.Until
}

// faultOf returns the fault behind an event. It returns false for an event that the simulated cluster must produce by
// itself.
func (in *Incident) faultOf(e incident.Event, s *Script) (f Fault, isCause bool) {
	// shutdown is the longest assumed shutdown of a manager. reconnect is how long a manager may be silent while it
	// looks for the new gate after a failover.
	const shutdown, reconnect incident.Millis = 30_000, 8000
	f = Fault{
		Kind: e.Kind, From: e.From.Duration(), Until: e.Until.Duration(), Datacenter: in.datacenter(e.Datacenter),
		Workflow: int(e.Workflow), Shard: int(e.Shard),
	}
	switch e.Kind {
	case incident.SuccessorOpened, incident.WorkerReturned, incident.Queued, incident.QueuedForCores:
		return f, false
	case incident.GateStopped:
		f.Kind, f.Graceful, f.Permanent = incident.GateReplaced, true, true
		f.From = f.Until - HandOver
		return f, !in.Record.Durable
	case incident.GateReplaced:
		f.Graceful = in.find("", e.From-1000, e.Until, incident.GateStopped) != nil
		return in.failoverOf(e, f)
	case incident.GateLost:
		f.Permanent = e.Ongoing || in.Record.Durable // a simulated gate does not lose its ledger
	case incident.ManagerStopped:
		f.Kind, f.Graceful, f.Permanent = incident.ManagerRestarted, true, true
		return f, e.Ongoing
	case incident.ManagerRestarted, incident.ManagerReplaced:
		if stop := in.find(e.Datacenter, e.Until, e.Until, incident.ManagerStopped); stop != nil {
			f.Graceful, f.From = true, max(min(stop.From, e.From), e.From-shutdown).Duration()
		}
		const failover = 10 // heartbeats
		// A record of revision 0 lacks the events and settings that were added to the format later, such as stalls of
		// the gate.
		f.Standbys = in.Record.Revision > 0 && e.Kind == incident.ManagerReplaced && !f.Graceful &&
			e.Until-e.From > failover*withDefaults(in.Record.Datacenters[f.Datacenter]).Heartbeat
	case incident.ManagerSilent:
		f.Permanent = e.Ongoing
		seeksGate := !e.Ongoing && e.Until-e.From < reconnect &&
			in.find("", e.From-1000, e.From, incident.GateReplaced) != nil
		return f, !seeksGate && in.find(e.Datacenter, e.From, e.From+1000, incident.ManagerStopped) == nil
	case incident.WorkerLeft:
		f.Graceful, f.Permanent, f.From = true, true, f.Until-HandOver
	case incident.WorkerLost, incident.WorkerCutOff:
		return in.lossOf(e, f)
	case incident.IdleSilent, incident.IdleLost, incident.IdleLeft, incident.NoWorkers:
		return in.idleFaultOf(e, f, s)
	case incident.LedgerFailed, incident.Throttle, incident.Batch, incident.Reject, incident.WorkerSilent,
		incident.GateStalled:
		if e.Ongoing {
			f.Until = in.end(e).Duration() + time.Second
		}
	default:
		if !f.OfClient() && !f.OfWorker() {
			s.note("without the event %q, which this version does not know", e.Kind)
			return f, false
		}
	}
	return f, true
}

// failoverOf decides why a group of gates that share a ledger was without a leader: the ledger has failed, only the
// leader was lost, or its standbys were lost with it.
func (in *Incident) failoverOf(e incident.Event, f Fault) (_ Fault, isCause bool) {
	lease := min(in.Record.Lease, incident.MillisOf(maxLease))
	if in.Record.Revision == 0 || lease == 0 {
		return f, true
	}
	failover := lease/3 + 1000 // the time in which a standby gets the lease and reads the ledger
	if !f.Graceful {
		failover += lease
	}
	if outage := in.find("", e.From, e.From+1000, incident.LedgerFailed); outage != nil &&
		outage.Until-outage.From > in.Record.Lease/2 && e.Until-outage.Until <= failover {
		return f, false
	}
	f.Standbys = e.Until-e.From > failover
	return f, true
}

// idleFaultOf returns the fault of one idle worker, or of all workers of a datacenter.
func (in *Incident) idleFaultOf(e incident.Event, f Fault, s *Script) (_ Fault, isCause bool) {
	r := &in.Record
	if e.Kind != incident.IdleSilent && (r.Started == 0 || !e.Ongoing && e.Until <= r.Started) {
		return f, false // the record's datacenter is already without these workers
	}
	if e.Kind == incident.NoWorkers {
		f.Permanent = e.Ongoing
		return f, true
	}
	if r.Datacenters[f.Datacenter].Workers > maxWorkers {
		s.note("without the faults of single idle workers")
		return f, false
	}
	var names []string
	for _, other := range r.Events {
		if other.Datacenter == e.Datacenter && slices.Contains(idleKinds(), other.Kind) && other.Worker != "" &&
			!slices.Contains(names, other.Worker) {
			names = append(names, other.Worker)
		}
	}
	f.Shard, f.Until = max(slices.Index(names, e.Worker), 0), in.end(e).Duration()
	f.Permanent, f.Graceful = e.Kind != incident.IdleSilent, e.Kind == incident.IdleLeft
	return f, true
}

// lossOf decides whether a worker has died or was cut off. An outage of its manager or gate also cuts it off.
func (in *Incident) lossOf(e incident.Event, f Fault) (_ Fault, isCause bool) {
	for _, other := range in.Record.Events {
		if other.Kind == incident.WorkerReturned && other.Worker == e.Worker && other.From >= e.Until &&
			other.Attempt == e.Attempt {
			f.Kind, f.Until = incident.WorkerCutOff, other.From.Duration()
		}
	}
	if f.Kind == incident.WorkerLost {
		f.Permanent = true
		return f, true
	}
	d := withDefaults(in.Record.Datacenters[f.Datacenter])
	from := min(e.From, e.Until-d.Dead-d.Grace)
	f.From = from.Duration()
	isLong := func(outage *incident.Event) bool {
		return outage != nil && outage.Until-outage.From >= (d.Dead+d.Grace)/2
	}
	gate := in.find("", from, e.Until, incident.GateReplaced, incident.GateStalled)
	if in.Record.Revision > 0 && isLong(gate) {
		return f, false
	}
	return f, !isLong(cmp.Or(in.find(e.Datacenter, from, e.Until, managerKinds()...), gate))
}
