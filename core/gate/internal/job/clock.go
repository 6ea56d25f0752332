package job

import (
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// synchronize estimates how far the workers' clock is behind the job's clock, from the send time of relayed entries.
// The deadline goes by the workers' clock, so it moves with that estimate.
func (j *Job) synchronize(e Entries) {
	_, wasKnown := j.accounting.Behind()
	j.accounting.Synchronize(e.Sent, j.now.Time)
	behind, known := j.accounting.Behind()
	if !known || j.stage >= Ended {
		return
	}
	for _, w := range j.all() {
		if !wasKnown && w.openedAt > j.restoredAt { // This gate opened the workflow before it knew the clock offset.
			w.openedBehind = behind
		}
	}
	before := j.now.Time // what began until then has a time that the new estimate corrects
	if !wasKnown {
		before = j.restoredAt
	}
	if d := &j.countdown; d.runs && d.since <= before {
		d.since = min(d.since.Add(behind-j.behind), j.now.Time)
	}
	// For a clock that lags, see catchUp.
	j.accounting.Postpone(before, max(behind, 0)-max(j.behind, 0), j.now.Time)
	j.behind = behind
}

// planStart returns when the plan of an opened workflow began, by the job's clock as it runs at this gate.
func (j *Job) planStart(w *workflow) stats.Time { return w.openedAt.Add(j.behind - w.openedBehind) }

// maxClockWait is how long a restored job waits for the time of its workers, if its deadline seems to have passed.
const maxClockWait = 20 * time.Second

// awaitsClockUntil returns until when the deadline of a restored job cannot pass, or 0. The gate knows the time in
// which no gate ran only from its wall clock, which may be wrong, until a manager relays entries.
func (j *Job) awaitsClockUntil() stats.Time {
	if j.restoredAt == 0 || j.stage != Active || !j.countdown.runs {
		return 0
	}
	if _, known := j.accounting.Behind(); known {
		return 0
	}
	return j.restoredAt.Add(min(maxClockWait, j.spec.ResultWait))
}

// mayBeOverdue reports whether only the wait for the workers' clock keeps the job active. Nothing starts meanwhile.
func (j *Job) mayBeOverdue() bool { return j.left() <= 0 && j.now.Time < j.awaitsClockUntil() }
