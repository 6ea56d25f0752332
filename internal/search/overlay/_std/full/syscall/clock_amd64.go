// Added to package syscall by windtunnel: the clock that amd64 reads without a system call.

package syscall

import "unsafe"

// gettimeofday is also called by the assembly code of golang.org/x/sys/unix.
//
//go:linkname gettimeofday
//go:nosplit
func gettimeofday(tv *Timeval) (err Errno) {
	if seededClockCall(SYS_GETTIMEOFDAY, uintptr(unsafe.Pointer(tv)), 0) { // The virtual clock has served the call.
		return 0
	}
	return realGettimeofday(tv)
}
