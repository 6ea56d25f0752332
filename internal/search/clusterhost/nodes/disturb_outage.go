package nodes

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A built-in workload of sim/cluster detects stuck servers only if they are still stuck when the faults end. A run with
// holds (goroutines that stand still while a fault begins) has dozens of faults, and a later restart or failover nearly
// always gets the servers going again. So in some of these runs, no new fault begins while the servers accept no
// writes.

const (
	outageLabel = "workload/wait out outages" // the name of the choice that drawOutageWait makes
	// minOutage is the time without a successful write after which the servers count as unavailable. No client of a
	// workload pauses for longer.
	minOutage = 500 * time.Millisecond
)

// drawOutageWait decides whether new faults are suspended during outages; d is the current request for faults.
// Suspending them has the weight 0, except in runs with holds, where WeightsForHolds raises it. If it is chosen, the
// reply asks the workload to report its successful writes.
func (in *injector) drawOutageWait(d *disturbance) (reply control.Reply) {
	d.waitsOutOutages = d.ofWorkload && in.choices.weighted(choice.Config, outageLabel, []uint32{1, 0}) == 1
	if d.waitsOutOutages {
		d.written, reply.Output = in.clock.Now, []byte(control.Written)
	}
	return reply
}

// noteWrite records the time of a successful write, which the workload reports with control.Written.
func (in *injector) noteWrite() {
	if in.faultPlan != nil { // The test has asked for faults.
		in.faultPlan.written = in.clock.Now
	}
}

// waitsForOutage reports whether an outage currently prevents new faults, actions and holds.
func (d *disturbance) waitsForOutage(now int64) bool {
	return d.waitsOutOutages && now-d.written > int64(minOutage)
}
