// Added to package runtime by windtunnel: system calls on the disk that bypass syscall.Syscall.

package runtime

import (
	"internal/abi"
	"internal/stringslite"
	"unsafe"
)

// seededMayRunGo reports whether the caller of a system call is an ordinary goroutine of the program. It is not in a
// signal handler, between fork and exec, or within syscall.Syscall.
//
//go:linkname seededMayRunGo
//go:nosplit
func seededMayRunGo() bool {
	gp := getg()
	return gp.bubble != nil && gp == gp.m.curg && gp.m.locks == 0 && gp.syscallsp == 0
}

// seededDiskRaw takes over a syscall.RawSyscall that has a path, syncs, or could escape the simulated disk. call has
// its number and arguments. For other calls, such as reads and writes, done is false, and the caller makes them.
//
//go:linkname seededDiskRaw
//go:nosplit
func seededDiskRaw(call *[7]uintptr) (result, errno uintptr, done bool) {
	if !seededMayRunGo() {
		return 0, 0, false
	}
	systemstack(func() {
		lock(&seededDisk.lock)
		seededDiskNormalize(call)
		done = seededDiskPaths(call[0]) != 0 || seededDiskIsSync(call[0]) || seededDiskRefuses(call) != 0
		unlock(&seededDisk.lock)
	})
	if !done {
		return 0, 0, false
	}
	if result, errno, done = seededDiskBefore(call); done {
		return result, errno, true
	}
	result, _, errno = seededKernelCall(call)
	return seededDiskAfter(call, result, errno), errno, true
}

// seededDiskEnter is called before each system call that may block, with the address of its caller. It notices Sync of
// golang.org/x/sys/unix, which enters the kernel from assembly code of its own. It needs go:yeswritebarrierrec, because
// the compiler of Go 1.28 finds a call path to it from the profiler's signal handler. That path is never taken.
//
//go:yeswritebarrierrec
//go:nosplit
func seededDiskEnter(pc uintptr) {
	if !seededHasDisk() {
		return
	}
	syncs := false
	systemstack(func() { syncs = seededDiskTakeSync(pc) })
	if syncs {
		seededDiskSync(&[7]uintptr{sys_sync})
	}
}

// seededDiskTakeSync reports whether unix.SyscallNoError is about to sync, and makes it call getpid instead.
func seededDiskTakeSync(pc uintptr) bool {
	if f := findfunc(pc); !f.valid() || f.funcID != abi.FuncIDWrapper && f.flag&abi.FuncFlagAsm == 0 {
		return false
	}
	const maxDepth = 6
	var stack unwinder
	stack.init(getg().m.curg, unwindSilentErrors)
	for range maxDepth {
		if !stack.valid() {
			break
		}
		if stringslite.HasSuffix(funcname(stack.frame.fn), "golang.org/x/sys/unix.SyscallNoError") {
			trap := (*uintptr)(unsafe.Pointer(stack.frame.argp))
			if *trap != sys_sync {
				break
			}
			*trap = sys_getpid
			return true
		}
		stack.next()
	}
	return false
}
