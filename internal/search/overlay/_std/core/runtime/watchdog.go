// Added to package runtime by windtunnel: what the monitor thread does about a test that spins or blocks.

package runtime

import (
	"internal/runtime/atomic"
	"unsafe"
)

// seededWatch is called by the monitor thread, and reports whether a test runs. It ends a process whose test has run
// for long without a point: nothing else can preempt it, not even the test's own timeout.
//
// The thread holds sched.sysmonlock from before this call until it has preempted goroutines and retaken Ps. So any code
// that makes seededHoldsGC true takes that lock, too: otherwise a thread that found no test would preempt the test's
// goroutines a moment later.
//
//go:nowritebarrierrec
func seededWatch(now int64) bool {
	if !seededHoldsGC() { // False unless a test runs under the seeded scheduler.
		return false
	}
	if progress := seeded.run.Steps + seeded.run.Points + 1; progress != seeded.watched {
		seeded.watched, seeded.watchedAt, seeded.watchedCPU = progress, now, 0 // the test has made progress now
		return true
	}
	if !seeded.watchdogOn || now-seeded.watchedAt < 1e9 {
		return true
	}
	used := seededCPUTime()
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
	seededQuit(mp)
	return true
}

// seededBlocked reports whether a thread has waited in one system call for so long that other goroutines must run, or
// must notice that their descriptors are ready. The limit is seededMaxCall. seededSleeps excludes waits for a CPU.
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
	if seededAwaitsHost() { // C code that waits for the host needs no other goroutine to continue.
		return false
	}
	seeded.run.Blocked++
	return true
}
