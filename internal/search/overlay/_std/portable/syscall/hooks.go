// Added to package syscall by windtunnel: the guard, and signals that a seeded test sends to its own process.

package syscall

import _ "unsafe"

//go:linkname seededGuardProcess runtime.seededGuardProcess
func seededGuardProcess()

//go:linkname seededGuardSocket runtime.seededGuardSocket
//go:nosplit
func seededGuardSocket()

// seededSignalSelf reports whether a signal is for this process and was delivered.
//
//go:linkname seededSignalSelf
func seededSignalSelf(pid int, s Signal) bool {
	return pid == Getpid() && seededNotify != nil && seededNotify(s)
}
