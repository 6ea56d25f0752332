// Added to package syscall by windtunnel: hooks for calls that leave the simulation, and for signals to this process.

package syscall

import _ "unsafe"

//go:linkname seededGuardProcess runtime.seededGuardProcess
func seededGuardProcess() // called before the program starts a child process

//go:linkname seededGuardSocket runtime.seededGuardSocket
//go:nosplit
func seededGuardSocket() // called before a system call that connects or sends on a real socket

// seededSignalSelf reports whether a signal is for this process and was delivered.
//
//go:linkname seededSignalSelf
func seededSignalSelf(pid int, s Signal) bool {
	return pid == Getpid() && seededNotify != nil && seededNotify(s)
}
