// Added to package runtime by windtunnel: system calls that read virtual time.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"unsafe"
)

const seededGetTime = 96*goarch.IsAmd64 + 169*goarch.IsArm64 // gettimeofday

// seededClockCall simulates clock_gettime and gettimeofday, and reports whether it has handled the call. Clocks of CPU
// time are left to the kernel.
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
	const wall, monotonic = 1<<0 | 1<<5 | 1<<11, 1<<1 | 1<<4 | 1<<6 | 1<<7 // bit i stands for the clock with ID i
	gp, unit := getg().m.curg, int64(1)
	if trap == seededGetTime {
		clock, result, unit = 0, clock, 1e3
	}
	if result == 0 || uint64(wall|monotonic)>>clock&1 == 0 {
		return false
	}
	seededTick(seeded.bubble) // reading the clock takes a little virtual time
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
	seededSelect         = 23*goarch.IsAmd64 + 72*goarch.IsArm64 // On arm64, it is pselect6.
	seededPselect        = 270*goarch.IsAmd64 + 72*goarch.IsArm64
	seededPpoll          = 271*goarch.IsAmd64 + 73*goarch.IsArm64
)

// seededBlocksInSleeps reports whether syscall.Nanosleep, and a select or poll without descriptors, take virtual time.
// Within a synctest.Test (exact > 0) they stay real, as in Go: tests use them to block without advancing its clock.
//
//go:nosplit
func seededBlocksInSleeps() bool {
	return seeded.on && seeded.run.Flags&shm.FlagBlockingSleeps != 0 && seeded.run.Started != 0 && seededNode == nil &&
		getg().bubble == seeded.bubble && seeded.bubble.seeded.exact == 0
}

// seededTimeCall is seededClockCall and seededSleepCall for syscall.Syscall, whose frame has no room for two calls.
//
//go:linkname seededTimeCall
//go:nosplit
func seededTimeCall(trap, a1, a2 uintptr) (done bool) {
	if trap == seededNanosleep {
		return seededBlocksInSleeps() && seededSleepCall(trap, a1, 0, 0, 0)
	}
	return seededClockCall(trap, a1, a2)
}

// seededSleepCall simulates a system call that only sleeps, and reports whether it has done so. C code that was
// translated to Go sleeps by Syscall6, as the busy handler of modernc.org/sqlite does.
//
//go:linkname seededSleepCall
//go:nosplit
func seededSleepCall(trap, a1, a2, a3, a5 uintptr) (done bool) {
	const absolute = 1
	clock, flags, length, unit := uintptr(0), uintptr(0), uintptr(0), int64(1)
	switch {
	case trap == seededNanosleep:
		length = a1
	case trap == seededClockNanosleep:
		clock, flags, length = a1, a2, a3
	case !seededBlocksInSleeps():
	case trap == seededPselect && a1 == 0:
		length = a5
	case trap == seededSelect && a1 == 0:
		length, unit = a5, 1e3
	case trap == seededPpoll && a2 == 0:
		length = a3
	}
	if !seeded.on || getg().bubble == nil || length == 0 {
		return false
	}
	t, now := *(*[2]int64)(unsafe.Pointer(length)), [2]int64{} // The stack may move from here on.
	if t[0] < 0 || t[1] < 0 || t[1] >= 1e9/unit ||
		flags&absolute != 0 && !seededClockCall(seededGetClock, clock, uintptr(unsafe.Pointer(&now))) {
		return false
	}
	timeSleep(max(1, min(t[0]-now[0], 1<<32)*1e9+t[1]*unit-now[1]))
	return true
}
