package gate

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// leadership records which manager process leads a datacenter, and which processes led it before. It survives the gate
// if there is a ledger.
type leadership struct {
	store.Leader
	displacedUntil core.Instant // until this time, displaced managers may still respond to workers
	stored         bool         // all of this is in the ledger
}

const (
	// maxDisplaced bounds leadership.Displaced, the boot ids of the replaced managers; beyond it the oldest are
	// forgotten.
	maxDisplaced = 16
	// maxPlace bounds the length of a manager's place (its machine and address), in bytes.
	maxPlace = 512
	// maxGateTimeout bounds the gate timeout that a manager reports.
	maxGateTimeout = 24 * time.Hour
	// driftMargin allows for clock drift: a duration that another node measures may take 1/driftMargin longer.
	driftMargin = 10
)

// lastLeaderOf returns the manager that leads a datacenter, or led it before the gate was restarted. It returns nil if
// there is no such manager.
func (m *members) lastLeaderOf(datacenter string) *manager {
	if x := m.find(datacenter); x != nil {
		return x
	}
	return m.stored[datacenter]
}

// standsBy reports whether the sender of hello must wait because another manager leads its datacenter. The sender takes
// over as soon as the leader leaves or is lost. It takes over at once if it is a new process at the leader's place
// (machine and address), or if the ledger has no place for the leader. It also takes over at once if the leader has not
// found this gate yet and workers wait for the sender. That can happen after a gate failover, and the workers' load
// would stop before the leader counts as lost.
func (m *members) standsBy(hello *protocol.ManagerHello, now core.Instant) bool {
	x := m.lastLeaderOf(hello.Datacenter)
	if x == nil || x.Boot == hello.Boot || x.Place == "" || x.leaving || now > m.lostAfter(x) {
		return false
	}
	if x.incarnation == 0 && hello.WorkersWait { // incarnation 0: the leader has not registered with this gate
		return false
	}
	return x.Place != hello.Place || slices.Contains(x.Displaced, hello.Boot)
}

// lostAfter returns when a standby may replace a silent manager: lostHeartbeats intervals after its last message. Its
// workers are still running then, because they tolerate a longer silence.
func (m *members) lostAfter(x *manager) core.Instant {
	if x.heartbeat <= 0 { // it is known only from the ledger
		return x.lastMessage.Add(2 * m.silence)
	}
	return x.lastMessage.Add(lostHeartbeats * min(x.heartbeat, maxHeartbeat))
}

// lostHeartbeats is how many missed heartbeats cause a failover. A manager counts as absent after only three, but a
// failover is costly: all of its jobs move to another manager.
const lostHeartbeats = 6

// setLeader makes the sender of hello the leader. It records for how long after lastMessage the previous leader may
// still respond to workers, unless hello.Place (machine and address) proves that the previous process has ended.
func (l *leadership) setLeader(hello *protocol.ManagerHello, lastMessage core.Instant) {
	if l.Boot != 0 && l.Boot != hello.Boot {
		l.Displaced = append(l.Displaced, l.Boot)
		if l.Place != "" && !peers.ProvesEnd(hello.Place, l.Place) {
			l.displacedUntil = max(l.displacedUntil, lastMessage.Add(l.GateTimeout+l.GateTimeout/driftMargin))
		}
	}
	l.Displaced = slices.DeleteFunc(l.Displaced, func(boot uint64) bool { return boot == hello.Boot })
	l.Displaced = l.Displaced[max(0, len(l.Displaced)-maxDisplaced):]
	if l.Boot != hello.Boot {
		l.Term, l.stored = l.Term+1, false
	}
	l.Boot, l.Place, l.GateTimeout = hello.Boot, hello.Place, min(max(hello.GateTimeout, 0), maxGateTimeout)
}

// restore records which manager led a datacenter under the previous gate.
func (m *members) restore(datacenter string, l *store.Leader, now core.Instant) {
	if m.stored == nil {
		m.stored = map[string]*manager{}
	}
	m.stored[datacenter] = &manager{
		datacenter: datacenter, lastMessage: now, leadership: leadership{*l, now.Add(l.Earlier), true},
	}
	m.publish(m.stored[datacenter])
}
