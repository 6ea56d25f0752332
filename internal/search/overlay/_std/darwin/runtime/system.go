// Added to package runtime by windtunnel: the macOS parts of the seeded scheduler and of the guard that isolates it.

package runtime

import (
	"internal/abi"
	"internal/stringslite"
	"unsafe"
)

// seededMaxCall is how long a system call may block before other goroutines may run.
const seededMaxCall = 2e9 // ns; longer than on Linux, because the thread may only be waiting for a CPU

func seededSleeps(thread uint64) bool { return true } // reports whether a thread waits for an event; macOS cannot tell

// seededCPUTime returns the ns that the process has used.
//
//go:nosplit
//go:cgo_unsafe_args
func seededCPUTime() int64 {
	var t timespec
	libcCall(unsafe.Pointer(abi.FuncPCABI0(seededCPUTime_trampoline)), unsafe.Pointer(&t))
	return t.tv_sec*1e9 + t.tv_nsec
}
func seededCPUTime_trampoline()

// seededSocketFunctions are the libc calls that can reach a server, as syscall and x/sys/unix name their trampolines.
var seededSocketFunctions = [...]string{"libc_connect", "libc_sendto_", "libc_sendmsg_"}

// seededGuardLibc is called before a call of the C library that may block, with the address of its trampoline. It
// returns the error with which the call fails, or 0 if it may proceed.
//
//go:nosplit
func seededGuardLibc(trampoline uintptr, args ...uintptr) (errno uintptr) {
	if !seededIsIsolated() && !seededGuardsFiles() {
		return 0
	}
	systemstack(func() {
		name := funcname(findfunc(trampoline))
		for _, function := range &seededSocketFunctions {
			if stringslite.Index(name, function) >= 0 {
				seededGuard(seededOwnSockets) // ends the process if it uses a socket without package net
			}
		}
		if _, name, ok := stringslite.Cut(name, ".libc_"); ok && seededGuardsFiles() {
			name, _, _ = stringslite.Cut(name, "_trampoline")
			errno = seededGuardFileLibc(name, args)
		}
	})
	return errno
}
