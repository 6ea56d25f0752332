// Added to package syscall by windtunnel: the system calls of a program that has a simulated disk.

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
func seededDiskBefore(call *[7]uintptr) (result, errno uintptr, done bool)

//go:linkname seededDiskAfter runtime.seededDiskAfter
//go:noescape
//go:nosplit
func seededDiskAfter(call *[7]uintptr, result, errno uintptr) uintptr

//go:linkname seededDiskRaw runtime.seededDiskRaw
//go:noescape
//go:nosplit
func seededDiskRaw(call *[7]uintptr) (result, errno uintptr, done bool)

//go:linkname seededKernelCall runtime.seededKernelCall
//go:noescape
//go:nosplit
func seededKernelCall(call *[7]uintptr) (r1, r2, errno uintptr)

// seededDiskCall is Syscall6 for a program with a simulated disk. The stack must not grow before the call.
//
//go:nosplit
//go:norace
func seededDiskCall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	call := [7]uintptr{trap, a1, a2, a3, a4, a5, a6}
	r1, errno, done := seededDiskBefore(&call) // It may change the arguments. With done, it has handled the call.
	if done {
		return r1, 0, Errno(errno)
	}
	runtime_entersyscall()
	r1, r2, errno = seededKernelCall(&call) // the real system call
	runtime_exitsyscall()
	return seededDiskAfter(&call, r1, errno), r2, Errno(errno)
}

//go:linkname seededDiskBinary runtime.seededDiskBinary
func seededDiskBinary(name string) string

//go:linkname seededNote runtime.seededNote
func seededNote(line string)

// seededDiskProgram records that a child process is started, and returns the path of its binary on the real file
// system. That process runs in real time, and sees the real files.
func seededDiskProgram(name string) string {
	if !seededHasDisk() {
		return name
	}
	seededNote("program " + name) // reports a line to the process that has started this one
	return seededDiskBinary(name)
}
