package incidents

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// Fault is something that a script does to the cluster or the job.
type Fault struct {
	Kind        incident.Kind // of the event that it is to cause
	From, Until time.Duration // since the job was accepted
	Permanent   bool          // the node does not return
	Graceful    bool          // the node is shut down, and does not crash
	Datacenter  int
	// Workflow and Shard select a worker: the one that runs them at that time.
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
	}
}

func levelKinds() []incident.Kind {
	return []incident.Kind{incident.Throttle, incident.Batch, incident.Reject}
}

func clientKinds() []incident.Kind {
	return []incident.Kind{incident.Cancelled, incident.RateChanged, incident.Paused, incident.Resumed}
}

// OfWorker reports whether a worker fails.
func (f Fault) OfWorker() bool { return slices.Contains(workerKinds(), f.Kind) }

// OfClient reports whether it is a request of a client.
func (f Fault) OfClient() bool { return slices.Contains(clientKinds(), f.Kind) }

// IsLevel reports whether it raises the backpressure level.
func (f Fault) IsLevel() bool { return slices.Contains(levelKinds(), f.Kind) }

// isLocal reports whether a kind of event is about one datacenter.
func isLocal(kind incident.Kind) bool {
	return kind == incident.ManagerStopped || slices.Contains(managerKinds(), kind) ||
		slices.Contains(workerKinds(), kind)
}

// find returns the first event of some kinds, in a datacenter or in none, that overlaps a time span.
func (in *Incident) find(datacenter string, from, until incident.Millis, kinds ...incident.Kind) *incident.Event {
	for i, e := range in.Record.Events {
		if e.Datacenter == datacenter && slices.Contains(kinds, e.Kind) && e.From <= until &&
			(e.Until >= from || e.Ongoing) {
			return &in.Record.Events[i]
		}
	}
	return nil
}

// faults returns the causes of the incident's events in order, with times since its load began.
func (in *Incident) faults(s *Script) (faults []Fault) {
	const dispatch = 2 * time.Second
	started, early := in.Record.Started.Duration(), 0
	for _, e := range in.Record.Events {
		f, isCause := in.faultOf(e, s)
		switch {
		case !isCause:
		case f.Until < started-dispatch && !f.Permanent:
			early++
		default:
			f.From, f.Until = max(f.From-started, 0), max(f.Until-started, 0)
			faults = append(faults, f)
		}
	}
	if started > dispatch {
		s.note("without the %s before the load began, and %s in that time", seconds(started),
			textfmt.Plural(early, "fault"))
	}
	slices.SortStableFunc(faults, func(a, b Fault) int { return cmp.Compare(a.From, b.From) })
	return faults
}

// faultOf returns the fault behind an event. It returns false for one that the cluster must cause by itself.
func (in *Incident) faultOf(e incident.Event, s *Script) (f Fault, isCause bool) {
	const shutdown, reconnect incident.Millis = 30_000, 8000
	f = Fault{
		Kind: e.Kind, From: e.From.Duration(), Until: e.Until.Duration(), Datacenter: in.datacenter(e.Datacenter),
		Workflow: int(e.Workflow), Shard: int(e.Shard),
	}
	switch e.Kind {
	case incident.SuccessorOpened, incident.WorkerReturned:
		return f, false
	case incident.GateStopped:
		f.Kind, f.Graceful, f.Permanent = incident.GateReplaced, true, true
		f.From -= HandOver
		return f, !in.Record.Durable
	case incident.GateReplaced:
		f.Graceful = in.find("", e.From-1000, e.Until, incident.GateStopped) != nil
	case incident.ManagerStopped:
		f.Kind, f.Graceful, f.Permanent = incident.ManagerRestarted, true, true
		return f, e.Ongoing
	case incident.ManagerRestarted, incident.ManagerReplaced:
		if stop := in.find(e.Datacenter, e.Until, e.Until, incident.ManagerStopped); stop != nil {
			f.Graceful, f.From = true, max(min(stop.From, e.From), e.From-shutdown).Duration()
		}
	case incident.ManagerSilent:
		f.Permanent = e.Ongoing
		seeksGate := !e.Ongoing && e.Until-e.From < reconnect &&
			in.find("", e.From-1000, e.From, incident.GateReplaced) != nil
		return f, !seeksGate && in.find(e.Datacenter, e.From, e.From+1000, incident.ManagerStopped) == nil
	case incident.WorkerLeft:
		f.Graceful, f.Permanent, f.From = true, true, f.Until-HandOver
	case incident.WorkerLost, incident.WorkerCutOff:
		return in.lossOf(e, f)
	case incident.LedgerFailed, incident.Throttle, incident.Batch, incident.Reject:
		if e.Ongoing {
			f.Until = max(in.Elapsed.Duration(), f.From) + time.Second
		}
	default:
		if !f.OfClient() && !f.OfWorker() {
			s.note("without the event %q, which this version does not know", e.Kind)
			return f, false
		}
	}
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
	outage := cmp.Or(in.find(e.Datacenter, from, e.Until, managerKinds()...),
		in.find("", from, e.Until, incident.GateReplaced))
	return f, outage == nil || outage.Until-outage.From < (d.Dead+d.Grace)/2
}
