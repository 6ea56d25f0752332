package gate

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// recordProfile keeps what incident records need of a hello, before its sender takes the place of x.
func (x *manager) recordProfile(hello *protocol.ManagerHello, now core.Instant) {
	if x.Boot == hello.Boot && x.profile != nil {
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

// silences returns those of some datacenters whose managers are absent.
func (m *members) silences(datacenters []string, now core.Instant) (silent []job.Silence) {
	for _, name := range datacenters {
		if x := m.known(name); x != nil && now > m.absentAfter(x) {
			silent = append(silent, job.Silence{Datacenter: name, For: now.Sub(x.lastMessage)})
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
	h.locked(func() { now.Silent = h.members.silences(h.Datacenters, h.env.Now()) })
	status := view.Status(now.Time, now.Level)
	status.Incident = view.Incident(now)
	return status
}
