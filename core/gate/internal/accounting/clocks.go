package accounting

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/stats"
)

// windowClock is the clock by which a job's workers number their windows. It equals the job's clock, which the gate
// keeps, until another gate continues the job. That gate estimates the downtime from its wall clock, which may be
// wrong, while running workers keep their own time. The job's clock also falls behind while the gate's machine is
// suspended.
type windowClock struct {
	behind time.Duration // lag of the window clock behind the job's clock; the only stored field
	state  clockState
}

type clockState uint8

const (
	original  clockState = iota // the job was submitted to this gate
	resumed                     // restored: the clock continues from the checkpoint until a manager reports
	confirmed                   // a manager has reported the time of the window clock
)

// at converts a time of the job's clock to the window clock.
func (c *windowClock) at(now stats.Time) stats.Time { return now.Add(-c.behind) }

// Resume restarts the window clock of a restored job where it stood at storedAt. The estimated downtime is left out,
// because it may be too long and the window clock cannot be set back.
func (a *Accounting) Resume(storedAt, now stats.Time) {
	if len(a.openings) > 0 {
		a.clock = windowClock{a.clock.behind + now.Sub(storedAt), resumed}
	}
}

// minSuspension applies only while a job is at the gate that accepted it. If a manager's time is this far ahead of the
// gate's time, the gate concludes that its own machine was suspended, and corrects its window clock.
const minSuspension = 2 * time.Second

// Synchronize corrects the window clock. sent is when a manager sent entries, by the window clock, or 0 if the manager
// does not know. Entries may be delayed in transit, so the report that implies the latest time is the most accurate.
func (a *Accounting) Synchronize(sent, now stats.Time) {
	c := &a.clock
	switch {
	case c.state == original && sent.Sub(now) < minSuspension:
		return
	case sent != 0:
		c.behind = min(c.behind, now.Sub(sent))
	case c.state == resumed:
		c.behind = 0
	}
	if c.behind.Abs() < jobclock.MinReported {
		c.behind = 0
	}
	c.state = confirmed
}

// WorkerClockLag returns how far the clock of the job's workers is behind the job's own clock. known is false after a
// restart, until a manager has reported.
func (a *Accounting) WorkerClockLag() (behind time.Duration, known bool) {
	if a.clock.state == resumed {
		return 0, false
	}
	return a.clock.behind, true
}

// BehindAtMost is like WorkerClockLag, but also has a value right after a restart: the whole estimated downtime of the
// gate.
func (a *Accounting) BehindAtMost() time.Duration { return a.clock.behind }

// Reading converts a reading of the job's clock to the window clock, by which managers number windows. A reading is the
// earliest and the latest time that the clock may have shown when a heartbeat arrived. Its field Measured says that the
// time does not depend on the wall clock of a gate that has taken the job over.
func (a *Accounting) Reading(r jobclock.Reading) jobclock.Reading {
	if a.clock.state == confirmed {
		r.Earliest, r.Latest = a.clock.at(r.Earliest), a.clock.at(r.Latest)
	}
	r.Measured = r.Latest != 0 && a.clock.state != resumed
	return r
}

// maxClocks is the maximum number of workers that a result lists as having a wrong wall clock.
const maxClocks = 32

// recordClock records that the wall clock of an entry's worker is off, if it is.
func (a *Accounting) recordClock(e *stats.Entry, worker string) {
	offset := jobclock.Offset{Worker: worker, Datacenter: e.Stream.Datacenter, Ahead: e.ClockAhead}
	isKnown := func(o jobclock.Offset) bool { return o.Worker == worker && o.Datacenter == offset.Datacenter }
	if offset.Ahead.Abs() < jobclock.MinReported || len(a.offsets) >= maxClocks ||
		slices.ContainsFunc(a.offsets, isKnown) {
		return
	}
	a.addOffset(offset)
}

// recordOwnClock records that this gate's clock was wrong when it continued the job, or that the gate was suspended.
// Call it when the job ends.
func (a *Accounting) recordOwnClock() {
	if a.clock.state == confirmed && a.clock.behind != 0 {
		a.addOffset(jobclock.Offset{Ahead: a.clock.behind})
	}
}

func (a *Accounting) addOffset(o jobclock.Offset) {
	a.offsets = append(slices.Clip(a.offsets), o) // earlier results still use the previous slice
	a.config.Log().Warn(o.String(), "job", a.job)
}
