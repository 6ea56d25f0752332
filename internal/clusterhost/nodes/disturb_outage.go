package nodes

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A workload sees that its servers are stuck only if they still are when the faults end. Among the dozens of faults of
// a run with holds, a later restart or failover nearly always repairs them. So in some of these runs, faults wait while
// the servers accept no write.

const (
	outageLabel = "workload/wait out outages"
	// minOutage is the time without a successful write after which the servers count as unavailable. No client of a
	// workload pauses for longer.
	minOutage = 500 * time.Millisecond
)

// drawWaiting decides whether the faults of a disturbance wait out outages. Only BesideHolds lets a seed choose that.
// The reply then asks the workload to report its writes.
func (in *injector) drawWaiting(d *disturbance) (reply control.Reply) {
	d.waitsOutOutages = d.ofWorkload && in.choices.weighted(choice.Config, outageLabel, []uint32{1, 0}) == 1
	if d.waitsOutOutages {
		d.written, reply.Output = in.clock.Now, []byte(control.Written)
	}
	return reply
}

// noteWrite serves control.Written.
func (in *injector) noteWrite() {
	if in.disturbed != nil {
		in.disturbed.written = in.clock.Now
	}
}

// isWaiting reports whether no fault, action or hold may begin because of an outage.
func (d *disturbance) isWaiting(now int64) bool {
	return d.waitsOutOutages && now-d.written > int64(minOutage)
}
