// Added to package runtime by windtunnel: what the monitor thread does about a test that spins or blocks.

package runtime

import (
	"internal/runtime/atomic"
	"unsafe"
)

const seededMaxCall = 300e6 // ns of real time in a system call, until other goroutines run

// seededWatch is called by the monitor thread, and reports whether a test runs. It ends a process whose test has run
// for long without a point: nothing else can preempt it, not even the test's own timeout.
//
// The thread holds sched.sysmonlock from before this call until it has preempted goroutines and taken processors away.
// So whoever makes seededHoldsGC true holds it, too: otherwise a thread that found no test would preempt the test's
// goroutines a moment later.
//
//go:nowritebarrierrec
func seededWatch(now int64) bool {
	if !seededHoldsGC() {
		return false
	}
	if progress := seeded.run.Steps + seeded.run.Points + 1; progress != seeded.watched {
		seeded.watched, seeded.watchedAt, seeded.watchedCPU = progress, now, 0
		return true
	}
	if !seeded.watchdogOn || now-seeded.watchedAt < 1e9 {
		return true
	}
	used := seededClock(2)
	if seeded.watchedCPU == 0 {
		seeded.watchedCPU = used
	}
	if uint64(used-seeded.watchedCPU) < seeded.run.MaxSpin {
		return true
	}
	mp := allp[0].m.ptr()
	if mp == nil || mp.curg == nil || readgstatus(mp.curg)&^_Gscan != _Grunning {
		return true
	}
	print("windtunnel: goroutine ", mp.curg.goid, " has run for ", seeded.run.MaxSpin/1e9,
		" s without a synchronisation operation that the scheduler can see; its stack follows\n")
	seeded.watchdogOn, seeded.run.Spinning = false, 1
	signalM(mp, _SIGQUIT)
	return true
}

// seededClock returns the time of one of the system's clocks in ns: 0 is the real time, and 2 is the processor time
// that the process has used.
func seededClock(clock uintptr) int64 {
	var t timespec
	seededSystemCall(seededGetClock, clock, uintptr(unsafe.Pointer(&t)), 0, 0)
	return t.tv_sec*1e9 + t.tv_nsec
}

// seededBlocked reports whether a thread has waited in one system call for so long that other goroutines must run, or
// must notice that their descriptors are ready.
func seededBlocked(now int64) bool {
	if now-seeded.watchedAt < seededMaxCall || !seededRunnable() && !netpollAnyWaiters() {
		return false
	}
	for mp := (*m)(atomic.Loadp(unsafe.Pointer(&allm))); mp != nil; mp = mp.alllink {
		gp := mp.curg
		if gp != nil && gp.bubble != nil && readgstatus(gp)&^_Gscan == _Gsyscall && !seededSleeps(mp.procid) {
			return false
		}
	}
	if seededDisk.awaitsHost { // C code does that, and continues by itself.
		return false
	}
	seeded.run.Blocked++
	return true
}

// seededThreadText is for the monitor thread: the name of a file in /proc, and then its beginning.
var seededThreadText [64]byte

// seededSleeps reports whether a thread of this process waits for an event, which another goroutine may have to cause.
// One that computes, waits for a processor or a disk, or is stopped, continues by itself, however slow the machine is.
// If the system does not tell, the thread counts as one that waits.
func seededSleeps(thread uint64) bool {
	text := seededThreadText[:]
	end := copy(text, "/proc/self/task/")
	for rest := thread; rest > 0; rest /= 10 {
		end++
	}
	for at, rest := end-1, thread; rest > 0; at, rest = at-1, rest/10 {
		text[at] = byte('0' + rest%10)
	}
	copy(text[end:], "/stat\x00")
	fd := open(&text[0], _O_RDONLY|_O_CLOEXEC, 0)
	if fd < 0 {
		return true
	}
	n := read(fd, unsafe.Pointer(&text[0]), int32(len(text)))
	closefd(fd)
	for at := n - 3; at >= 0; at-- { // "12 (name) S 11 ...", where the name may have any character
		if text[at] == ')' {
			return text[at+2] == 'S'
		}
	}
	return true
}
