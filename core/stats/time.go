package stats

import "time"

// Time is nanoseconds since the Unix epoch on some clock, a worker's or a job's.
type Time int64

// At returns t as a Time.
func At(t time.Time) Time { return Time(t.UnixNano()) }

// Wall returns t as a time.Time in UTC.
func (t Time) Wall() time.Time { return time.Unix(0, int64(t)).UTC() }

// Add returns t + d.
func (t Time) Add(d time.Duration) Time { return t + Time(d) }

// Sub returns t - u.
func (t Time) Sub(u Time) time.Duration { return time.Duration(t - u) }

// Clock is the clock of a stream or of a job: the wall clock, read once, plus the monotonic time since then, so it
// never jumps. It is a value, safe to copy and share.
type Clock struct{ origin Time }

// NewClock returns the clock that shows wall when the monotonic clock shows steady. The monotonic clock may count from
// any fixed origin, such as a node's boot.
func NewClock(wall Time, steady time.Duration) Clock { return Clock{wall.Add(-steady)} }

// At returns the time when the monotonic clock shows steady.
func (c Clock) At(steady time.Duration) Time { return c.origin.Add(steady) }
