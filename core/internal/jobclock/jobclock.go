// Package jobclock tells managers and workers what time it is by a job's clock, whatever their wall clocks say.
//
// A job's clock runs at its gate, and all windows of the job follow it. A node that hands out load adds a [Reading]:
// the job's time at the arrival of one of the receiver's heartbeats. That arrival lies between the sending of the
// heartbeat and its response, so the receiver gets [Bounds] that hold however long the load itself was on its way.
//
//	gate --Reading--> manager --Reading--> worker
//
// A wall clock within the bounds is more precise than they are, and is used. A wall clock outside the bounds is
// certainly wrong. Wide bounds are of no use for either, so a node refuses new load until it gets a better reading.
package jobclock

import (
	"fmt"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Arrival is a heartbeat as its receiver remembers it.
type Arrival struct {
	Stamp uint64       // when it was sent, by the sender's monotonic clock
	At    core.Instant // when it arrived, by the receiver's monotonic clock
}

// Reading is the time that a job's clock showed when a heartbeat arrived. It is sent to the sender of that heartbeat.
type Reading struct {
	Stamp            uint64 // the Stamp of the heartbeat
	Earliest, Latest stats.Time
	Measured         bool // the time does not depend on the wall clock of a gate that has taken the job over
}

// Fields implements wire.Message.
func (r *Reading) Fields(c *wire.Coder) {
	c.Uint64(1, &r.Stamp)
	wire.Int(c, 2, &r.Earliest)
	wire.Int(c, 3, &r.Latest)
	c.Bool(4, &r.Measured)
}

// Bounds are what a node knows of a job's clock: the earliest and the latest time that it may show. The zero value has
// no bounds.
type Bounds struct {
	earliest, latest stats.Clock
	known            bool
	measured         bool // as in Reading
}

// Exactly returns bounds without uncertainty, for the gate, where the job's clock runs.
func Exactly(clock stats.Clock) Bounds { return Bounds{clock, clock, true, false} }

// Read returns the reading for the sender of a heartbeat.
func (b Bounds) Read(a Arrival) Reading {
	if !b.known {
		return Reading{}
	}
	return Reading{a.Stamp, b.earliest.At(time.Duration(a.At)), b.latest.At(time.Duration(a.At)), b.measured}
}

// JobTime is a time that a job's clock has certainly reached.
type JobTime struct {
	Job      string
	Earliest stats.Time // 0: not known
	Measured bool       // as in Reading
}

// Fields implements wire.Message.
func (t *JobTime) Fields(c *wire.Coder) {
	c.String(1, &t.Job)
	wire.Int(c, 2, &t.Earliest)
	c.Bool(3, &t.Measured)
}

// JobTimes is a list for a message that must stay comparable, and so cannot have a slice. An empty list is nil.
type JobTimes struct{ Times []JobTime }

// ListOf wraps times in a JobTimes.
func ListOf(times []JobTime) *JobTimes {
	if len(times) == 0 {
		return nil
	}
	return &JobTimes{times}
}

// All returns the times.
func (l *JobTimes) All() []JobTime {
	if l == nil {
		return nil
	}
	return l.Times
}

// Fields implements wire.Message.
func (l *JobTimes) Fields(c *wire.Coder) { wire.List(c, 1, &l.Times) }

// TimeOf returns the time that the clock of a job has certainly reached at now.
func (b Bounds) TimeOf(job string, now core.Instant) JobTime {
	return JobTime{job, b.Read(Arrival{At: now}).Earliest, b.measured}
}

// Correct returns the job's clock, for a node whose wall clock shows wall at now. If wall is outside the bounds by more
// than the tolerance, Correct also returns how far the wall clock is ahead.
func (b Bounds) Correct(wall stats.Time, now core.Instant, tolerance time.Duration) (stats.Clock, time.Duration) {
	steady := time.Duration(now)
	earliest, latest := b.earliest.At(steady), b.latest.At(steady)
	if !b.known || wall >= earliest.Add(-tolerance) && wall <= latest.Add(tolerance) {
		return stats.NewClock(wall, steady), 0
	}
	middle := earliest.Add(latest.Sub(earliest) / 2)
	return stats.NewClock(middle, steady), wall.Sub(middle)
}

// RoundTrips remembers when a node's latest heartbeats got their responses. It is safe for concurrent use.
type RoundTrips struct {
	mu   sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
	ring [128]struct{ sent, answered core.Instant }
	next int
}

// Add records the response to a heartbeat.
func (r *RoundTrips) Add(sent, answered core.Instant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.next].sent, r.ring[r.next].answered = sent, answered
	r.next = (r.next + 1) % len(r.ring)
}

// answered returns when the response to a heartbeat came, or now if none has.
func (r *RoundTrips) answered(sent, now core.Instant) core.Instant {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, trip := range r.ring {
		if trip.sent == sent && trip.answered != 0 {
			now = trip.answered
		}
	}
	return now
}

// IsVague reports whether the heartbeat of a reading got its response so late, or not at all, that a wrong wall clock
// could be neither noticed nor corrected. No load must begin with such a reading: its requests might count in windows
// that the gate has closed. The sender's next try has a newer reading.
func (r *RoundTrips) IsVague(reading Reading, now core.Instant) bool {
	sent := core.Instant(reading.Stamp)
	return reading.Latest != 0 && r.answered(sent, now).Sub(sent) > MaxReadingError
}

// Bounds derives bounds on the job's clock from a reading received at now, and from the round trip of the reading's
// heartbeat.
func (r *RoundTrips) Bounds(reading Reading, now core.Instant) Bounds {
	sent := core.Instant(reading.Stamp)
	if reading.Latest == 0 || sent > now {
		return Bounds{}
	}
	answered := r.answered(sent, now)
	return Bounds{
		earliest: stats.NewClock(reading.Earliest, time.Duration(answered)),
		latest:   stats.NewClock(reading.Latest, time.Duration(sent)), known: true, measured: reading.Measured,
	}
}

// MaxReadingError is how far the time of a job that a node reports may be behind the true time, apart from any delay of
// the report.
const MaxReadingError = 2 * time.Second

// MinReported is how far a clock must be off to be named in logs and results.
const MinReported = time.Second

// Offset describes a wall clock that differs from a job's clock. The wall clock belongs to a worker or, if Worker is
// empty, to a gate that has taken the job over.
type Offset struct {
	Worker, Datacenter string
	Ahead              time.Duration // negative if it is behind
}

// Fields implements wire.Message.
func (o *Offset) Fields(c *wire.Coder) {
	c.String(1, &o.Worker)
	c.String(2, &o.Datacenter)
	c.Duration(3, &o.Ahead)
}

// String describes the offset in a sentence.
func (o Offset) String() string {
	if o.Worker == "" {
		return "after a failover or a suspension, the clock of the gate is " + distance(o.Ahead) + " the job's"
	}
	return fmt.Sprintf("the clock of worker %s in %s is %s", o.Worker, o.Datacenter, Describe(o.Ahead))
}

// Describe says how a clock differs from the gate's: "8s ahead of the gate's".
func Describe(ahead time.Duration) string { return distance(ahead) + " the gate's" }

func distance(ahead time.Duration) string {
	ahead = ahead.Round(100 * time.Millisecond)
	if ahead < 0 {
		return (-ahead).String() + " behind"
	}
	return ahead.String() + " ahead of"
}
