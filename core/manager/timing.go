package manager

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/stats"
)

// timing is what workers need to count a job's requests in the right windows. The gate sends a reading of the job's
// clock, which refers to one of the manager's heartbeats. That heartbeat is identified by its stamp: the time at which
// the manager sent it.
type timing struct {
	clock  jobclock.Bounds // the job's clock, as an earliest and a latest time
	warmUp time.Duration
	stamp  core.Instant // the stamp of the heartbeat to which the reading refers
	// lead is how far advanceClockTo has advanced the clock. advanceJobClocks subtracts it, so that no suspension of
	// this machine is corrected twice.
	lead time.Duration
	// doubted means that clock is from a gate that has just restored the job, and may be wrong: see correctTiming.
	doubted bool
}

// setTiming stores a job's clock and warm-up, as sent by its gate. Only the first call has an effect, because workers
// already use those values.
func (m *Manager) setTiming(j *job, reading jobclock.Reading, warmUp time.Duration) {
	now := m.env.Now()
	clock := m.roundTrips.Bounds(reading, now)
	isFirst := j.timing.CompareAndSwap(nil, &timing{clock, warmUp, core.Instant(reading.Stamp), 0, !reading.Measured})
	if _, ahead := clock.Correct(stats.At(m.env.Wall()), now, jobclock.MinReported); ahead != 0 && isFirst {
		m.env.Log().Warn("this machine's clock is "+jobclock.Describe(ahead), "job", j.id)
	}
}

// correctTiming sets back the clock of a job if the time that a worker has reported shows that the gate's wall clock is
// ahead. The worker's time may simply be out of date, so a difference up to the age of its report is tolerated. That
// age counts from about when the manager read the clock, or from the arrival of the oldest report in the relay buffer.
func (m *Manager) correctTiming(j *job, ofWorker stats.Time) {
	t, now := j.timing.Load(), m.env.Now()
	ahead := t.clock.TimeOf(j.id, now).Earliest.Sub(ofWorker)
	if t.doubted && ahead > now.Sub(min(t.stamp, m.relay.since))+jobclock.MaxReadingError {
		j.timing.CompareAndSwap(t, &timing{t.clock.Add(-ahead), t.warmUp, t.stamp, t.lead, false})
	}
}

// advanceJobClocks advances job clocks by lost, the time for which this machine was suspended. before is the stamp of
// the last heartbeat that was acknowledged before the suspension. Clocks that were read by later heartbeats are not
// changed: those heartbeats may have reached the gate after the suspension, and a clock that is ahead would end its job
// too early.
func (m *Manager) advanceJobClocks(lost time.Duration, before core.Instant) {
	for _, j := range m.jobs {
		if t := j.timing.Load(); t != nil && t.stamp <= before {
			known := min(lost, t.lead)
			j.timing.CompareAndSwap(t, &timing{t.clock.Add(lost - known), t.warmUp, t.stamp, t.lead - known, t.doubted})
		}
	}
}

// maxWorkerLead is how far a worker's time can be ahead of the job's clock on a manager that was suspended. The
// worker's load stops long before that, so an entry that is further ahead is wrong.
const maxWorkerLead = time.Minute

// advanceClockTo moves the job's clock forward to the time of a worker's entry. This corrects for a suspension of this
// machine when the gate runs on it too, and so cannot reveal the suspension.
func (j *job) advanceClockTo(at stats.Time, now core.Instant) {
	t := j.timing.Load()
	if t == nil {
		return
	}
	lead := at.Sub(t.clock.Read(jobclock.Arrival{At: now}).Latest)
	if lead > 0 && t.lead+lead >= jobclock.MinReported && lead <= maxWorkerLead {
		j.timing.CompareAndSwap(t, &timing{t.clock.Add(lead), t.warmUp, t.stamp, t.lead + lead, t.doubted})
	}
}

// adoptedTimes returns the job-clock times of the jobs whose attempts on worker x were started by an earlier manager.
func (m *Manager) adoptedTimes(x *member) (times []jobclock.JobTime) {
	for _, j := range m.jobs {
		for a := range j.attempts() {
			if t := j.timing.Load(); t != nil && x != nil && a.origin == adopted && a.assignedTo(x) && !j.ended() {
				times = append(times, t.clock.TimeOf(j.id, m.env.Now()))
				break
			}
		}
	}
	return times
}
