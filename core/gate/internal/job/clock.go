package job

import (
	"time"

	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// synchronize estimates how far the workers' clock is behind the job's clock, from the send time of relayed entries.
func (j *Job) synchronize(e Entries) {
	_, wasKnown := j.accounting.Behind()
	j.accounting.Synchronize(e.Sent, j.now.Time)
	behind, _ := j.accounting.Behind()
	for _, w := range j.all() {
		if !wasKnown && w.openedAt > j.restoredAt { // This gate opened the workflow before it knew the clock offset.
			w.openedBehind = behind
		}
	}
	if wasKnown {
		j.correctSkew(behind, j.now.Time)
	} else {
		j.correctSkew(behind, j.restoredAt)
	}
	if j.skew > 0 && j.stage == Active && j.now.Time.Sub(j.restoredAt) < remindFor &&
		j.now.Time.Sub(j.remindedAt) >= remindEvery {
		j.remindedAt = j.now.Time
		j.sendDeadline()
	}
}

// A new manager may adopt a job with a deadline from before the correction of its skew, at any time while the adoption
// is on its way. So a gate repeats the corrected deadline for a while.
const remindEvery, remindFor = 5 * time.Second, time.Minute

// correctSkew makes the deadline go by the workers' clock. behind is the new estimate for that clock, and corrects what
// has begun until a time. An estimate is too high by the delay of its relay, which was sent after the job was restored.
// So a higher one counts only if that cannot explain it.
func (j *Job) correctSkew(behind time.Duration, until stats.Time) {
	change := behind - j.skew
	certain := change - j.now.Time.Sub(j.restoredAt) - jobclock.MaxReadingError
	if j.stage >= Ended || change >= 0 && certain <= 0 {
		return
	}
	j.skew = behind
	j.lag = max(j.lag, min(-behind, j.now.Wall.Sub(j.now.Time))) // Either of these two clocks alone may be wrong.
	if d := &j.countdown; d.runs && d.since <= until {
		d.since = min(d.since.Add(change), j.now.Time)
	}
	if certain > 0 { // A successor may skip load, but must repeat none. For a clock that lags, see catchUp.
		j.accounting.Postpone(until, certain, j.now.Time)
	}
}

// unconfirmedTime returns how much time a restored job knows only from the wall clock of its gate.
func (j *Job) unconfirmedTime() time.Duration {
	if _, known := j.accounting.Behind(); known {
		return 0
	}
	return max(j.accounting.BehindAtMost()-j.skew, 0)
}

// loadEndedBy returns until when the load of a workflow that ends now counts toward the deadline. If the gate has all
// its entries, and none has come since the restart, then that load had ended before the time without a gate.
func (j *Job) loadEndedBy(w *workflow) stats.Time {
	for _, x := range w.all() {
		for stream := range x.streams {
			if !j.accounting.Of(stream).Final {
				return j.now.Time
			}
		}
	}
	if w.end != protocol.EndCompleted || j.countdown.since >= j.restoredAt {
		return j.now.Time
	}
	return max(j.now.Time.Add(-j.unconfirmedTime()), j.countdown.since)
}

// planStart returns when the plan of an opened workflow began, by the job's clock as it runs at this gate.
func (j *Job) planStart(w *workflow) stats.Time {
	behind, known := j.accounting.Behind()
	if !known {
		return w.openedAt
	}
	return w.openedAt.Add(behind - w.openedBehind)
}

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
