// Added to package runtime by windtunnel: system calls that read virtual time.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"unsafe"
)

const seededGetTime = 96*goarch.IsAmd64 + 169*goarch.IsArm64 // gettimeofday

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

const (
	seededNanosleep      = 35*goarch.IsAmd64 + 101*goarch.IsArm64
	seededClockNanosleep = 230*goarch.IsAmd64 + 115*goarch.IsArm64
)

// seededSleepCall takes the place of nanosleep and clock_nanosleep, and reports whether it has. C code that was
// translated to Go sleeps by Syscall6, as the busy handler of modernc.org/sqlite does. syscall.Nanosleep stays real,
// because tests use it to block a thread on purpose.
//
//go:linkname seededSleepCall
//go:nosplit
func seededSleepCall(trap, clock, flags, length uintptr) (done bool) {
	const absolute = 1
	if trap == seededNanosleep {
		clock, flags, length = 0, 0, clock
	} else if trap != seededClockNanosleep {
		return false
	}
	if !seeded.on || getg().bubble == nil || length == 0 {
		return false
	}
	t, now := *(*[2]int64)(unsafe.Pointer(length)), [2]int64{} // The stack may move from here on.
	if t[0] < 0 || t[1] < 0 || t[1] >= 1e9 ||
		flags&absolute != 0 && !seededClockCall(seededGetClock, clock, uintptr(unsafe.Pointer(&now))) {
		return false
	}
	timeSleep(max(1, min(t[0]-now[0], 1<<32)*1e9+t[1]-now[1]))
	return true
}
