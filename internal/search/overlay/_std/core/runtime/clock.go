// Added to package runtime by windtunnel: virtual time.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
)

const (
	seededStepTime  = 1000   // ns that a scheduling step takes, so that loops which wait for the clock end
	seededReadTime  = 100    // ns that a reading of the clock takes
	seededPointTime = 100    // ns that a point takes, in a program that runs for long without a step
	seededMinPeriod = 100e3  // the least time between two ticks of a Ticker, in ns
	seededUptime    = 3600e9 // ns that the machine has run when the run begins
)

func seededNanotime() int64 { // the virtual time of the run's bubble; real time outside it
	if seeded.on {
		if b := seededOuter(getg().bubble); b != nil { // the run's own bubble, even within a synctest.Test
			return b.now
		}
	}
	return nanotime()
}

// seededMachineTime returns the time of the simulated machine, in ns since 1970. Files get it when they change.
func seededMachineTime() int64 { return seeded.bubble.now + seeded.run.ClockShift }

// seededTick makes a reading of the clock take time, unless a timer is due first.
func seededTick(b *synctestBubble) {
	if b.seeded.exact != 0 || seededHoldsClock() { // time may pass only while all goroutines wait
		return
	}
	lock(&b.mu)
	if next := b.timers.wakeTime(); next == 0 || next > b.now+seededReadTime {
		b.now += seededReadTime
	}
	unlock(&b.mu)
}

// seededPassTime makes a step take time, and fires the timers that are then due.
func seededPassTime(b *synctestBubble) {
	held := seededHoldsClock()
	lock(&b.mu)
	if !held {
		b.now += seededStepTime
	}
	next := b.timers.wakeTime()
	unlock(&b.mu)
	if next > 0 && next <= b.now {
		b.timers.check(b.now, b)
	}
}

// seededNow reads the clock for time.Now.
func seededNow(b *synctestBubble) (sec int64, nsec int32, mono int64) {
	seededTick(b)
	if seeded.run.ReadsClock == 0 && getg() == getg().m.curg && !seededOnlyMeasures(seededCaller()) {
		seeded.run.ReadsClock = 1
	}
	wall := seededWallTime(b, getg().m.curg)
	if (seededNode != nil || seeded.run.Flags&shm.FlagMonotonic != 0) && !seededIsNested(b, getg().m.curg) {
		mono = b.now // the wall clock of a node may be wrong, but its monotonic clock is not
	}
	return wall / 1e9, int32(wall % 1e9), mono
}

// seededOnlyMeasures reports whether a function reads the clock in every test, and only to measure durations.
func seededOnlyMeasures(function string) bool {
	return stringslite.HasPrefix(function, "testing.") || stringslite.HasPrefix(function, "crypto/internal/")
}

// seededWallTime returns the wall clock of a goroutine, in ns since 1970.
func seededWallTime(b *synctestBubble, gp *g) int64 {
	switch {
	case seededIsNested(b, gp): // gp is in a synctest.Test of the program, with its own clock
		return b.now + b.seeded.shift
	case seededNode != nil:
		return seededMachineTime() + seededNode.Skew
	}
	return seededMachineTime()
}
