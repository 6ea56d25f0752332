package gate

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// recordProfile keeps what incident records need of a hello, before its sender takes the place of x.
func (m *members) recordProfile(x *manager, hello *protocol.ManagerHello, now core.Instant) {
	if x.Boot == hello.Boot && x.profile != nil {
		m.recordReturn(x, now)
		return
	}
	ms := incident.MillisOf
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
	if x.profile.Workers != in.Workers || x.profile.Cores != in.Cores || x.profile.Leaving != in.Leaving {
		profile := *x.profile
		profile.Workers, profile.Cores, profile.Leaving = in.Workers, in.Cores, in.Leaving
		x.profile = &profile
		m.publish(x)
	}
}

// absence is the latest time in which a manager was absent, and after which it has returned.
type absence struct{ from, until core.Instant }

// recordReturn ends the absence of a manager whose message has arrived. Its jobs may have had no step meanwhile.
func (m *members) recordReturn(x *manager, now core.Instant) {
	if now > m.absentAfter(x) {
		x.absence = absence{x.lastMessage, now}
	}
}

// silences returns the managers of the job that are absent, or have returned since its last step. Called under the
// lock.
func (h *handle) silences() (silent []job.Silence) {
	now := h.env.Now()
	for _, name := range h.Datacenters {
		switch x := h.members.known(name); {
		case x == nil:
		case now > h.members.absentAfter(x):
			silent = append(silent, job.Silence{Datacenter: name, For: now.Sub(x.lastMessage)})
		case h.steppedAt != 0 && x.absence.until > h.steppedAt:
			silent = append(silent, job.Silence{
				Datacenter: name, For: now.Sub(x.absence.from), Ended: max(now.Sub(x.absence.until), 1),
			})
		}
	}
	return silent
}

// statusWithIncident returns the job's status with its incident record. It needs neither the driver nor the ledger,
// since either may be why the job hangs.
func (h *handle) statusWithIncident() *protocol.JobStatus {
	view := h.view.Load()
	now := job.Now{Time: h.now(), Level: h.levelNow()}
	_, now.Failure = h.writer.Failure()
	h.locked(func() { now.Silent = h.silences() })
	status := view.Status(now.Time, now.Level)
	status.Incident = view.Incident(now)
	return status
}
