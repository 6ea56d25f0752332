// Added to package runtime by windtunnel: what C code learns about virtual time. The C side is in the folder msan.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

// seededTimeOfC is struct shared_time of msan/time.c.
type seededTimeOfC struct {
	thread     uint64 // the thread on which a goroutine of the simulation runs C code, or 0
	wall, mono int64  // the clocks of that goroutine, in ns
	// C code sets each of these flags to 1 when it does what the name says.
	readsClock, readsRealClock, waitsRealTime uint64
}

// seededCTime is nil unless the program has package runtime/msan, which defines its value for the linker.
//
//go:linkname seededCTime
var seededCTime *seededTimeOfC

// seededEnterC is called before a goroutine runs C code, also after a callback.
//
//go:nosplit
func seededEnterC() {
	if gp := getg(); seededCTime != nil && seeded.on && gp.bubble != nil && !gp.nocgocallback {
		systemstack(seededShareTime)
	}
}

func seededShareTime() { // gives C code the virtual time of the current goroutine
	gp, c := getg().m.curg, seededCTime
	c.thread, c.wall, c.mono = gp.m.procid, seededWallTime(gp.bubble, gp), gp.bubble.now-shm.Epoch+seededUptime
}

// seededLeaveC is called when the goroutine continues in Go.
//
//go:nosplit
func seededLeaveC() {
	if c := seededCTime; c != nil && c.thread == getg().m.procid {
		c.thread = 0
		systemstack(seededNoteTimeOfC)
	}
}

func seededNoteTimeOfC() { // reports the flags that C code has set to the host
	const set, noted = 1, 2
	c := seededCTime
	seeded.run.ReadsClock |= c.readsClock
	if c.readsRealClock == set {
		c.readsRealClock = noted
		seededNote(shm.NotSimulated + "the clock of C code that starts threads or timers") // reports a line
	}
	if c.waitsRealTime == set {
		c.waitsRealTime = noted
		seededNote(shm.RealWait)
	}
}
