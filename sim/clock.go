package sim

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
)

// steadyClock is the monotonic clock of one incarnation of a node. It starts at a virtual time, and may run fast or
// slow.
type steadyClock struct {
	base  core.Instant  // the clock's reading at the virtual time in the field at
	at    time.Duration // the virtual time at which the clock showed base
	drift int64         // rate error in parts per million: positive if fast, negative if slow
}

// wallClock is a node's wall clock. It survives a crash.
type wallClock struct {
	offset time.Duration // the clock's offset from the true time, at the virtual time in the field at
	at     time.Duration // the virtual time at which offset was exact
	drift  int64         // rate error in parts per million: positive if fast, negative if slow
	reads  uint64        // calls of Env.Wall
}

const million = 1_000_000

// scale returns d * ppm / 1,000,000 without overflow.
func scale(d time.Duration, ppm int64) time.Duration {
	return d/million*time.Duration(ppm) + d%million*time.Duration(ppm)/million
}

func (c *steadyClock) read(now time.Duration) core.Instant {
	if now == core.Forever {
		return core.Instant(core.Forever)
	}
	passed := max(now-c.at, 0) // at is in the future while the node is suspended, and the clock stands still
	if c.drift != 0 {
		passed += scale(passed, c.drift)
	}
	return c.base + core.Instant(passed)
}

// timeOf returns the first virtual time, now or later, at which the clock shows t or more.
func (c *steadyClock) timeOf(t core.Instant, now time.Duration) time.Duration {
	if t == core.Instant(core.Forever) {
		return core.Forever
	}
	wanted := t.Sub(c.base)
	if c.drift == 0 {
		return max(now, addTime(c.at, wanted))
	}
	whole := time.Duration(million + c.drift)
	if wanted > core.Forever/million*min(whole, million) {
		return core.Forever
	}
	due := addTime(c.at, wanted/whole*million+wanted%whole*million/whole)
	for c.read(due) < t { // correct the rounding of the two divisions, which is a nanosecond or two
		due++
	}
	for due > c.at && c.read(due-1) >= t {
		due--
	}
	return max(now, due)
}

func (c *steadyClock) setDrift(ppm int64, now time.Duration) {
	c.base, c.at, c.drift = c.read(now), max(now, c.at), ppm
}

func (c *wallClock) read(now time.Duration) time.Duration {
	return now + c.offset + scale(now-c.at, c.drift)
}

func (c *wallClock) set(offset time.Duration, ppm int64, now time.Duration) {
	c.offset, c.at, c.drift = offset, now, ppm
}

func (e *env) Now() core.Instant {
	e.checkAlive()
	e.countDrift()
	return e.steady.read(e.world.now)
}

// countDrift counts a use of the monotonic clock (a reading or a timer) while that clock drifts, to show whether the
// drift has affected the run.
//
//go:norace
func (e *env) countDrift() {
	if e.steady.drift != 0 {
		e.node.drifted++
	}
}

func (e *env) Wall() time.Time {
	if detector.Built { // in a build with -race, hide these accesses from the race detector
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	e.node.wall.reads++
	return e.world.config.Start.Add(e.node.wall.read(e.world.now))
}

// dueAfter returns the virtual time at which d of the node's monotonic time has passed.
func (e *env) dueAfter(d time.Duration) time.Duration {
	now := e.world.now
	switch {
	case d <= 0:
		return now
	case e.steady.drift == 0 && e.steady.at <= now:
		return addTime(now, d)
	}
	if d != core.Forever {
		e.countDrift()
	}
	return e.steady.timeOf(e.steady.read(now).Add(d), now)
}
