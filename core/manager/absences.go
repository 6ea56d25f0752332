package manager

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/incident"
)

// maxAbsences bounds the absences in a heartbeat.
const maxAbsences = 16

// absences are the workers that were recently silent, were lost or have left. They are only for the gate's record of
// what has happened to a job: see package incident. The manager's task updates them.
type absences struct {
	list      []absence
	published atomic.Pointer[incident.Record] // for the task that sends heartbeats to the gate; nil without absences
}

// absence is an event in which a worker was silent, was lost or has left. The times in Event are wall clock times.
type absence struct {
	incident.Event
	member  *member
	endedAt core.Instant
}

// update begins and ends absences by the present state of the workers. A silence begins with the last heartbeat before
// it, and not when the manager notices it. An absence is kept for a time after its end, since the gate may be
// unreachable.
func (l *absences) update(all members, now core.Instant, wall time.Time, keep time.Duration) {
	unix := func(at core.Instant) incident.Millis { return incident.Millis(wall.Add(at.Sub(now)).UnixMilli()) }
	before := len(l.list)
	l.list = slices.DeleteFunc(l.list, func(a absence) bool { return !a.Ongoing && now.Sub(a.endedAt) > keep })
	changed := len(l.list) < before
	for i := range l.list {
		a := &l.list[i]
		if removed := a.member.removed.Load(); a.Ongoing && (removed || a.member.health == live) {
			a.Until, a.Ongoing, a.endedAt, changed = unix(now), false, now, true
			if removed && a.member.health == dead {
				a.Kind = incident.WorkerLost
			}
		}
	}
	for _, x := range all {
		e := incident.Event{Kind: incident.WorkerSilent, Worker: x.name, Ongoing: true}
		switch {
		case x.leaving && !x.reportedLeaving:
			e.Kind, e.Ongoing, x.reportedLeaving = incident.WorkerLeft, false, true
		case x.leaving, x.health == live,
			slices.ContainsFunc(l.list, func(a absence) bool { return a.member == x && a.Ongoing }):
			continue
		}
		e.From, e.Until = unix(x.receivedAt), unix(x.receivedAt)
		changed = l.add(absence{e, x, now}) || changed
	}
	if changed {
		var record *incident.Record
		for _, a := range l.list {
			record = cmp.Or(record, &incident.Record{})
			record.Events = append(record.Events, a.Event)
		}
		l.published.Store(record)
	}
}

// add adds an absence. A full list drops the oldest absence that has ended. If no absence has ended, it refuses the new
// absence.
func (l *absences) add(a absence) (added bool) {
	if len(l.list) == maxAbsences {
		i := slices.IndexFunc(l.list, func(a absence) bool { return !a.Ongoing })
		if i < 0 {
			return false
		}
		l.list = slices.Delete(l.list, i, i+1)
	}
	l.list = append(l.list, a)
	return true
}
