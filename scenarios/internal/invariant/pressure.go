package invariant

import (
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// reading is the backpressure level that a manager should have. The scenario decides which load the manager measures,
// from 0 for idle to 1 for full, and the level follows from that load. A reading does not depend on what nodes report,
// so the levels that the gate and the managers record are checked against it.
type reading struct {
	level   backpressure.Level
	since   time.Duration // when the manager began to read this level
	manager stopwatch     // measures the time since then, without the simulator's delays of the manager
	gate    stopwatch     // the same for the gate
}

// RecordFill wraps fill, the function by which a datacenter's manager measures how full it is. The wrapper also records
// the resulting level in the Audit.
func (a *Audit) RecordFill(dc int, fill func() float64) func() float64 {
	if a.World == nil {
		return fill
	}
	p, name, timing := a.pressures.get(topo.Datacenter(dc)), topo.Manager(dc), a.timing()
	return func() float64 {
		f := fill()
		if level := levelAt(p.level, f); level != p.level {
			now := a.World.Now()
			*p = reading{level, now, timing.startStopwatch(name, now), timing.startStopwatch(topo.Gate, now)}
		}
		return f
	}
}

// maxLevelDelay is the maximum time from a manager's reading until the gate acts on it: managers under pressure
// send a heartbeat every 200 ms.
const maxLevelDelay = time.Second

// rejectingDatacenter returns a datacenter of a job whose manager has read REJECT for so long that the gate must know
// it, and hold back the job's pushes. It returns "" if there is none. It also returns "" in a run with faults, which
// may keep the level from reaching the gate, and after the scenario has ended, which ends the pressure.
func (a *Audit) rejectingDatacenter(job string, at time.Duration) string {
	if a.World == nil || a.Settling || a.timing().faultsEnd() > 0 {
		return ""
	}
	for _, dc := range a.datacenters(job) {
		p := a.pressures.find(dc)
		if p == nil || p.level != backpressure.Reject {
			continue
		}
		late := a.timing().delayed(topo.Gate) - p.gate.delayed +
			a.timing().delayed(topo.ManagerOf(dc)) - p.manager.delayed
		if at-p.since > withClockDrift(maxLevelDelay)+late {
			return dc
		}
	}
	return ""
}

// datacenters returns the datacenters of a job, or nil unless a client has registered its session of the job by
// Audit.Witness.
func (a *Audit) datacenters(job string) []string {
	for _, w := range a.allWitnesses() {
		if w.session.Job() == job {
			return w.spec.Datacenters
		}
	}
	return nil
}
