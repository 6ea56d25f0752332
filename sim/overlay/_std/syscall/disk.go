// Added to package syscall by windtunnel: the system calls of a program that has a disk of its own.

package syscall

import (
	_ "unsafe"
)

//go:linkname seededHasDisk runtime.seededHasDisk
//go:nosplit
func seededHasDisk() bool

//go:linkname seededDiskBefore runtime.seededDiskBefore
//go:noescape
//go:nosplit
func seededDiskBefore(call *[7]uintptr) (errno uintptr, done bool)

//go:linkname seededDiskAfter runtime.seededDiskAfter
//go:noescape
//go:nosplit
func seededDiskAfter(call *[7]uintptr, result, errno uintptr) uintptr

// seededDiskCall is Syscall6 for such a program. The stack must not grow before the call.
//
//go:nosplit
func seededDiskCall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	call := [7]uintptr{trap, a1, a2, a3, a4, a5, a6}
	if errno, done := seededDiskBefore(&call); done {
		if errno != 0 {
			r1 = ^uintptr(0)
		}
		return r1, 0, Errno(errno)
	}
	// Between the next two calls, the race detector allows no use of memory.
	trap2, b1, b2, b3, b4, b5, b6 := call[0], call[1], call[2], call[3], call[4], call[5], call[6]
	runtime_entersyscall()
	r1, r2, err = RawSyscall6(trap2, b1, b2, b3, b4, b5, b6)
	runtime_exitsyscall()
	call = [7]uintptr{trap, a1, a2, a3, a4, a5, a6}
	return seededDiskAfter(&call, r1, uintptr(err)), r2, err
}

//go:linkname seededNote runtime.seededNote
func seededNote(line string)

// seededDiskProgram notes that a program is started. It runs in real time, and sees the files of the machine.
func seededDiskProgram(name string) {
	if seededHasDisk() {
		seededNote("program " + name)
	}
}
