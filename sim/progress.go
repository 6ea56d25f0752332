package sim

import (
	"fmt"
	"time"
)

// progress is the moment at which a workload task last made progress: it began, it ended, or it got what it waited
// for, a notification or a message.
type progress struct {
	step  uint64
	at    time.Duration
	event uint64
	// arrivals is the sequence number (World.arrivals) of the last item that was scheduled by that moment, or within
	// half of the patience after it. Items up to this number may still unblock the workload.
	arrivals uint64

	// idleStep and idleAt are where the count of steps and time without progress begins: at that moment, or at the last
	// check at which one of those items was pending.
	idleStep uint64
	idleAt   time.Duration
}

// noteProgress records that a workload task has made progress now.
func (w *World) noteProgress() {
	w.progress = progress{
		step: w.step, at: w.now, event: w.event, arrivals: w.arrivals, idleStep: w.step, idleAt: w.now,
	}
}

// patience is how long a workload may make no progress. A run fails only after both the time and the steps have passed.
type patience struct {
	virtual time.Duration
	steps   uint64
}

// defaultPatience decides when a run fails with KeyStuck. An hour is longer than the timeouts of most programs, and a
// million steps take only seconds, so a stuck run fails long before the default Config.Limit.
var defaultPatience = patience{time.Hour, 1_000_000}

func (p patience) isOver(idle time.Duration, steps uint64) bool {
	return idle >= p.virtual && steps >= p.steps
}

// checkProgress fails a run whose workload makes no progress. It waits while an event that was scheduled long ago could
// still unblock the workload: the end of a fault or of a long Sleep, a timeout, or a callback of World.After. It is
// called at least every ten minutes.
func (w *World) checkProgress() {
	p := &w.progress
	if w.now-p.at <= w.patience.virtual/2 {
		p.arrivals = w.arrivals
	}
	if w.hasTimeLimit || !w.patience.isOver(w.now-p.idleAt, w.step-p.idleStep) {
		return
	}
	if w.schedule.hasEarlier(p.arrivals, w.config.Limit) {
		p.idleStep, p.idleAt = w.step, w.now
		return
	}
	w.fail(&Failure{
		Key: KeyStuck, Step: p.step, At: p.at, Event: p.event,
		Message: fmt.Sprintf("sim: no workload got anywhere since +%v, in %v of virtual time and %d steps%s; "+
			"if that is right, set Config.Limit",
			p.at, (w.now - p.at).Round(time.Second), w.step-p.step, w.waitingTasks()),
	})
}
