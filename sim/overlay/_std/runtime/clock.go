// Added to package runtime by windtunnel: virtual time.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const (
	seededStepTime  = 1000   // ns that a step takes, so that loops which wait for the clock end
	seededReadTime  = 100    // ns that a reading of the clock takes
	seededPointTime = 100    // ns that a point takes, in a program that runs for long without a step
	seededMinPeriod = 100e3  // ns between two ticks
	seededUptime    = 3600e9 // ns that the machine has run when the run begins

	seededGetClock = 228*goarch.IsAmd64 + 113*goarch.IsArm64 // clock_gettime
	seededGetTime  = 96*goarch.IsAmd64 + 169*goarch.IsArm64  // gettimeofday
)

func seededNanotime() int64 {
	if seeded.on {
		if b := seededOuter(getg().bubble); b != nil {
			return b.now
		}
	}
	return nanotime()
}

// seededMachineTime returns the time of the simulated machine, in ns since 1970. Files get it when they change.
func seededMachineTime() int64 { return seeded.bubble.now + seeded.run.ClockShift }

// seededTick makes a reading of the clock take time, unless a timer is due first.
func seededTick(b *synctestBubble) {
	if b.seeded.exact != 0 || seededHoldsClock() {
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
		mono = b.now // the wall clock of a node may be wrong, this one is not
	}
	return wall / 1e9, int32(wall % 1e9), mono
}

// seededOnlyMeasures reports whether a function is among those that read the clock in every test, for durations.
func seededOnlyMeasures(function string) bool {
	return stringslite.HasPrefix(function, "testing.") || stringslite.HasPrefix(function, "crypto/internal/")
}

// seededWallTime returns the wall clock of a goroutine, in ns since 1970.
func seededWallTime(b *synctestBubble, gp *g) int64 {
	switch {
	case seededIsNested(b, gp):
		return b.now + b.seeded.shift
	case seededNode != nil:
		return seededMachineTime() + seededNode.Skew
	}
	return seededMachineTime()
}

// seededClockCall takes the place of clock_gettime and gettimeofday, and reports whether it has. Clocks of CPU time are
// left to the kernel.
//
//go:linkname seededClockCall
//go:nosplit
func seededClockCall(trap, a1, a2 uintptr) (done bool) {
	if trap != seededGetClock && trap != seededGetTime || !seeded.on || getg().bubble == nil {
		return false
	}
	systemstack(func() { done = seededReadClock(trap, a1, a2) }) // the arguments may point to the goroutine's stack
	return done
}

func seededReadClock(trap, clock, result uintptr) (done bool) {
	const wall, monotonic = 1<<0 | 1<<5 | 1<<11, 1<<1 | 1<<4 | 1<<6 | 1<<7 // a bit for each clock
	gp, unit := getg().m.curg, int64(1)
	if trap == seededGetTime {
		clock, result, unit = 0, clock, 1e3
	}
	if result == 0 || uint64(wall|monotonic)>>clock&1 == 0 {
		return false
	}
	seededTick(seeded.bubble)
	now := seeded.bubble.now - shm.Epoch + seededUptime
	if uint64(wall)>>clock&1 != 0 {
		now, seeded.run.ReadsClock = seededWallTime(seeded.bubble, gp), 1
	}
	*(*[2]int64)(unsafe.Pointer(result)) = [2]int64{now / 1e9, now % 1e9 / unit}
	return true
}
