// Added to package runtime by windtunnel: how the system calls of C code reach a node's simulated disk.
//
// While a goroutine runs C code, Linux's syscall user dispatch turns each of its system calls into SIGSYS. Only a few
// pages, the gate, are exempt. The handler makes the calls that concern the disk, and sends the thread through the gate
// for all others. Unlike a seccomp filter, dispatch is not inherited by child processes, which have no handler.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const (
	sys_rt_sigaction   = 13
	sys_rt_sigprocmask = 14
	sys_clone          = 56
	sys_fork           = 57
	sys_vfork          = 58
	sys_clone3         = 435

	linux_PR_SET_SYSCALL_USER_DISPATCH = 59
	linux_PR_SYS_DISPATCH_ON           = 1
	linux_SYS_USER_DISPATCH            = 2

	// seededSigsysBit must never be in the signal mask of C code: the kernel would kill the process at its next call.
	seededSigsysBit = 1 << (_SIGSYS - 1)
)

// seededGateCode is the memory of the gate.
type seededGateCode struct {
	restorer [16]byte // returns from the handler
	// Each stub makes a system call, and then jumps to one fixed address in the program. It uses no stack, so it also
	// serves calls that change the stack or return twice.
	stubs [4095]struct {
		code [8]byte
		next uint64
	}
}

var seededGate struct {
	lock    mutex   // guards the stubs
	address uintptr // the address of the seededGateCode; 0 until the first call of C code
	refused bool    // The system has no dispatch, or no executable memory.
}

// seededPrepareC is called before a goroutine calls C code.
//
//go:nosplit
func seededPrepareC(mp *m) {
	if seededHasDisk() && seeded.run.Flags&shm.FlagFilesOfC != 0 && !mp.seeded.dispatches && !seededGate.refused {
		systemstack(seededStartDispatch)
	}
}

// seededStartDispatch turns on the dispatch for this thread.
func seededStartDispatch() {
	thread := &getg().m.seeded
	if seededGate.address != 0 || seededOpenGate() {
		_, _, errno := seededKernelCall(&[7]uintptr{
			sys_prctl, linux_PR_SET_SYSCALL_USER_DISPATCH, linux_PR_SYS_DISPATCH_ON,
			seededGate.address, unsafe.Sizeof(seededGateCode{}), uintptr(unsafe.Pointer(&thread.catches)),
		})
		thread.dispatches = errno == 0
	}
	seededGate.refused = !thread.dispatches
}

func seededOpenGate() bool {
	address, _, errno := seededKernelCall(&[7]uintptr{
		sys_mmap, 0, unsafe.Sizeof(seededGateCode{}), _PROT_READ | _PROT_WRITE | _PROT_EXEC,
		linux_MAP_PRIVATE | linux_MAP_ANONYMOUS, ^uintptr(0),
	})
	if errno != 0 {
		return false
	}
	seededGate.address = address
	const sigreturn = "\x48\xc7\xc0\x0f\x00\x00\x00\x0f\x05" // movq $15, %rax; syscall
	copy((*seededGateCode)(unsafe.Pointer(address)).restorer[:], sigreturn)
	for signal := uintptr(1); signal < _NSIG; signal++ {
		seededAdaptHandler(signal)
	}
	return true
}

// seededAdaptHandler lets the handler of a signal make system calls, and return, when it has interrupted C code.
func seededAdaptHandler(signal uintptr) {
	var action sigactiont
	if rt_sigaction(signal, nil, &action, unsafe.Sizeof(action.sa_mask)) != 0 || action.sa_handler <= _SIG_IGN {
		return
	}
	action.sa_mask &^= seededSigsysBit
	action.sa_restorer = seededGate.address
	rt_sigaction(signal, &action, nil, unsafe.Sizeof(action.sa_mask))
}

// seededCatchCall is called for each signal. It reports whether that was a system call, which it has then handled.
//
//go:nosplit
func seededCatchCall(signal uint32, info *siginfo, context unsafe.Pointer) bool {
	if signal != _SIGSYS || seededGate.address == 0 || info.si_code != linux_SYS_USER_DISPATCH {
		return false
	}
	gp := getg()
	mp := gp.m
	mp.seeded.catches = false // The handler's own system calls must not become signals.
	setg(mp.gsignal)
	var stack gsignalStack
	adjusted := adjustSignalStack(signal, mp, &stack)
	seededHandleCall((*ucontext)(context), gp != mp.gsignal)
	setg(gp)
	if adjusted {
		restoreGsignalStack(&stack)
	}
	mp.seeded.catches = true
	return true
}

// seededHandleCall makes the system call at which a thread has stopped, or lets the thread make it. ofC is false if the
// caller is the runtime's handler of another signal.
//
//go:yeswritebarrierrec
func seededHandleCall(context *ucontext, ofC bool) {
	r := (*sigcontext)(unsafe.Pointer(&context.uc_mcontext))
	call := [7]uintptr{
		uintptr(r.rax), uintptr(r.rdi), uintptr(r.rsi), uintptr(r.rdx), uintptr(r.r10), uintptr(r.r8), uintptr(r.r9),
	}
	result, errno, done := uintptr(0), uintptr(0), false
	switch call[0] {
	case sys_rt_sigprocmask:
		errno, done = seededSetMask(&call, (*uint64)(unsafe.Pointer(&context.uc_sigmask))), true
	case sys_rt_sigaction:
		if call[1] == _SIGSYS {
			call[2] = 0 // The program must not replace this handler.
		}
		_, _, errno = seededKernelCall(&call)
		seededAdaptHandler(call[1])
		done = true
	case sys_clone, sys_clone3, sys_fork, sys_vfork:
		seededDiskNoteTask()
	default:
		if ofC {
			result, errno, done = seededDiskCallOfC(call)
		}
	}
	switch {
	case !done, errno == linux_ENOENT && seededIsInLoader(r.rip): // Libraries may be anywhere on the machine.
		r.rip = seededStubFor(r.rip)
	case errno != 0:
		r.rax = -uint64(errno)
	default:
		r.rax = uint64(result)
	}
}

// seededSetMask applies a call of rt_sigprocmask to the mask that the thread has after the handler.
func seededSetMask(call *[7]uintptr, mask *uint64) (errno uintptr) {
	const block, unblock, replace = 0, 1, 2
	old := *mask
	switch how, set := uint32(call[1]), (*uint64)(unsafe.Pointer(call[2])); {
	case set == nil:
	case how == block:
		*mask |= *set
	case how == unblock:
		*mask &^= *set
	case how == replace:
		*mask = *set
	default:
		return linux_EINVAL
	}
	*mask &^= seededSigsysBit
	if call[3] != 0 {
		*(*uint64)(unsafe.Pointer(call[3])) = old
	}
	return 0
}

// seededStubFor returns the address of the stub that continues at next.
func seededStubFor(next uint64) uint64 {
	lock(&seededGate.lock)
	stubs := &(*seededGateCode)(unsafe.Pointer(seededGate.address)).stubs
	for i := range stubs {
		stub := &stubs[i]
		if stub.next == 0 {
			stub.code, stub.next = [8]byte{0x0f, 0x05, 0xff, 0x25}, next // syscall; jmp *0(%rip)
		}
		if stub.next == next {
			unlock(&seededGate.lock)
			return uint64(uintptr(unsafe.Pointer(stub)))
		}
	}
	throw("windtunnel: C code makes system calls in more than 4095 places")
	return 0
}

// seededIsInLoader reports whether an address belongs to the dynamic loader.
func seededIsInLoader(address uint64) bool {
	const atBase = 7
	for i := 0; i+1 < len(auxv); i += 2 {
		if base := auxv[i+1]; auxv[i] == atBase && base != 0 {
			head := (*elfEhdr)(unsafe.Pointer(base))
			segments := unsafe.Slice((*elfPhdr)(unsafe.Pointer(base+uintptr(head.e_phoff))), head.e_phnum)
			for _, s := range segments {
				if s.p_type == _PT_LOAD && address-uint64(base)-s.p_vaddr < s.p_memsz {
					return true
				}
			}
		}
	}
	return false
}
