package gate

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// recordProfile copies what incident records need from a manager's hello into x. An incident record lists what has
// happened to a job, so that the simulator can recreate it. Call recordProfile while x still describes the datacenter's
// previous registration.
func (m *members) recordProfile(x *manager, hello *protocol.ManagerHello, now core.Instant) {
	// If a gate last responded to the manager before this gate began to lead, the time since then is an upper bound of
	// m.vacancy, the time without a leading gate.
	if answered := now.Add(-hello.GateSilence); hello.GateSilence > 0 && answered < m.began {
		m.vacancy = min(m.vacancy, m.began.Sub(answered))
	}
	if x.Boot == hello.Boot && x.profile != nil {
		m.recordReturn(x, now)
		return
	}
	ms := incident.MillisOf
	// Place identifies a manager's machine and address, so a manager with another Place is a standby that has taken
	// over.
	x.profile = &job.ManagerProfile{
		Datacenter: incident.Datacenter{
			Name: x.datacenter, Workers: hello.Workers, Cores: hello.Cores, Heartbeat: ms(hello.Heartbeat),
			Dead: ms(hello.Dead), Grace: ms(hello.Grace), GateTimeout: ms(hello.GateTimeoutSetting),
		},
		Gap: now.Sub(x.lastMessage), Standby: x.Place != hello.Place,
	}
}

// updateProfile keeps what incident records need of a heartbeat.
func (m *members) updateProfile(x *manager, in *protocol.ManagerHeartbeat) {
	var absences []incident.Event
	if in.Absences != nil {
		absences = in.Absences.Events[:min(len(in.Absences.Events), incident.MaxEvents)]
	}
	if x.profile.Workers != in.Workers || x.profile.Cores != in.Cores || x.profile.Leaving != in.Leaving ||
		!slices.Equal(x.profile.Absences, absences) {
		profile := *x.profile
		profile.Workers, profile.Cores, profile.Leaving, profile.Absences = in.Workers, in.Cores, in.Leaving, absences
		x.profile = &profile
		m.publish(x)
	}
}

// absence is an interval in which a manager, the ledger or the gate itself was absent. The zero value means no absence.
type absence struct{ from, until core.Instant }

// covers reports whether another absence lies within a, allowing for a margin at both ends.
func (a absence) covers(other absence, margin time.Duration) bool {
	return a != absence{} && other.from >= a.from.Add(-margin) && other.until <= a.until.Add(margin)
}

// minStall is how late a timer must fire for the gate to count as stalled.
const minStall = 2 * time.Second

// sleep waits for a signal, at most for d. A wait that takes much longer is recorded as a stall of the gate.
func (s *services) sleep(ctx context.Context, signal core.Signal, d time.Duration) {
	due := s.env.Now().Add(d)
	_ = signal.Wait(ctx, d)
	if now := s.env.Now(); now >= due.Add(minStall) {
		s.locked(func() {
			if due <= s.stall.until { // another task has noticed the same stall
				due = min(due, s.stall.from)
			}
			s.stall = absence{due, now}
		})
	}
}

// estimateLeaderlessTime estimates the vacancy, the time without a leading gate before this gate began to lead. It
// takes the latest write of any job as the previous gate's last sign of life. One job is not enough, because a queued
// job is not written. Managers may report a later time. An outage of the ledger cannot have begun before that write.
func (t *term) estimateLeaderlessTime(jobs []*store.Found) {
	var written stats.Time
	for _, found := range jobs {
		written = max(written, found.StoredAt())
	}
	t.members.vacancy = max(stats.At(t.env.Wall()).Sub(written), 0)
	t.ledgerOutage.from = max(t.ledgerOutage.from, t.members.began.Add(-t.members.vacancy))
}

// recordReturn ends the absence of a manager whose message has arrived. The absence is kept, because the manager's jobs
// may not have handled any event meanwhile, and so have not recorded it yet.
func (m *members) recordReturn(x *manager, now core.Instant) {
	if now > m.absentAfter(x) {
		x.absence = absence{x.lastMessage, now}
	}
}

// addConditions adds to now what the incident record needs to know of the gate, its ledger and the job's managers.
// Called under the lock.
func (h *handle) addConditions(now *job.Now) {
	at := func(t core.Instant) stats.Time { return h.clock.At(time.Duration(t)) }
	add := func(kind incident.Kind, a absence, ongoing bool) {
		if a.until > a.from || ongoing {
			now.Outages = append(now.Outages,
				job.Outage{Kind: kind, From: at(a.from), Until: at(a.until), Ongoing: ongoing})
		}
	}
	add(incident.GateStalled, h.stall, false)
	add(incident.LedgerFailed, h.ledgerOutage, false)
	if o, found := h.writer.LatestOutage(); found {
		add(incident.LedgerFailed, absence{o.From, o.Until}, o.Ongoing)
	}
	if h.stopRequested != 0 {
		now.StopRequested = at(h.stopRequested)
	}
	now.PredecessorSeen, now.Silent = at(h.members.began.Add(-h.members.vacancy)), h.silences()
}

// silences returns the managers of the job that are absent, or have returned since the job last handled an event. A
// manager does not count as silent while the gate itself stalls. Called under the lock.
func (h *handle) silences() (silent []job.Silence) {
	now := h.env.Now()
	for _, name := range h.Datacenters {
		x := h.members.lastLeaderOf(name)
		if x == nil {
			continue
		}
		allowed := h.members.absentAfter(x).Sub(x.lastMessage)
		switch {
		case now > h.members.absentAfter(x) && !h.stall.covers(absence{x.lastMessage, now}, allowed):
			silent = append(silent, job.Silence{Datacenter: name, For: now.Sub(x.lastMessage)})
		case h.steppedAt != 0 && x.absence.until > h.steppedAt && !h.stall.covers(x.absence, allowed):
			silent = append(silent, job.Silence{
				Datacenter: name, For: now.Sub(x.absence.from), Ended: max(now.Sub(x.absence.until), 1),
			})
		}
	}
	return silent
}

// statusWithIncident returns the job's status with its incident record. It needs neither the task that drives the job
// nor the ledger, since either may be why the job hangs.
func (h *handle) statusWithIncident() *protocol.JobStatus {
	view := h.view.Load()
	now := job.Now{Time: h.now(), Level: h.levelNow()}
	h.locked(func() { h.addConditions(&now) })
	status := view.StatusWithIncident(now)
	status.LedgerFailing = h.writer.Failing()
	return status
}
