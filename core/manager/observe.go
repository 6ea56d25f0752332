package manager

import (
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core/role"
)

// Cores returns how many cores the manager's workers offer, and how many of them no load uses. Any goroutine may call
// it.
func (m *Manager) Cores() (all, free uint32) { return m.cores.Load(), m.free.Load() }

// Ready returns nil if the manager leads its datacenter, or stands by to do so, and otherwise why it cannot. Any
// goroutine may call it.
func (m *Manager) Ready() error {
	if m.untilShutdown.Err() != nil {
		return role.ErrStopping
	}
	return m.gateContact.Problem() // why the manager has no contact with its gate, or nil
}

// workers counts the workers by state.
type workers struct {
	live, suspected, lost, leaving atomic.Uint64
	absences                       absences // the workers that were recently silent, were lost or have left
}

func (w *workers) set(all members) {
	var n struct{ live, suspected, lost, leaving uint64 }
	for _, x := range all {
		switch {
		case x.health == dead:
			n.lost++
		case x.leaving:
			n.leaving++
		case x.health == suspected:
			n.suspected++
		default:
			n.live++
		}
	}
	w.live.Store(n.live)
	w.suspected.Store(n.suspected)
	w.lost.Store(n.lost)
	w.leaving.Store(n.leaving)
}

// count returns the number of workers in any state.
func (w *workers) count() uint32 {
	return uint32(w.live.Load() + w.suspected.Load() + w.lost.Load() + w.leaving.Load())
}

// Workers returns how many workers the manager has, by state: live; suspected, which have been silent and get no new
// work; lost, whose load is about to be given up; leaving. Any goroutine may call it.
func (m *Manager) Workers() []role.Counter {
	w := &m.workers
	return []role.Counter{
		{Name: "live", Count: &w.live},
		{Name: "suspected", Count: &w.suspected},
		{Name: "lost", Count: &w.lost},
		{Name: "leaving", Count: &w.leaving},
	}
}
