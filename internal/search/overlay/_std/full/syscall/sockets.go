// Added to package syscall by windtunnel: system calls on sockets that package net simulates.

package syscall

import (
	"internal/goarch"
	"unsafe"
)

// The numbers of system calls that this package lacks on some architecture. No call has the number 1<<20.
const (
	seededDup2     = 33*goarch.IsAmd64 + 1<<20*goarch.IsArm64
	seededSendmmsg = 307*goarch.IsAmd64 + 269*goarch.IsArm64
)

// seededSimulated has a bit for each descriptor that stands for a simulated socket.
var seededSimulated [1 << 20 / 64]uint64

// seededSetSimulated sets the bit of a descriptor. It reports false if the number is too large.
//
//go:linkname seededSetSimulated
//go:norace
func seededSetSimulated(fd int, is bool) bool {
	if fd/64 >= len(seededSimulated) {
		return false
	}
	seededSimulated[fd/64] &^= 1 << (fd % 64)
	if is {
		seededSimulated[fd/64] |= 1 << (fd % 64)
	}
	return true
}

//go:nosplit
//go:norace
func seededIsSimulated(fd uintptr) bool {
	return fd/64 < uintptr(len(seededSimulated)) && seededSimulated[fd/64]>>(fd%64)&1 != 0
}

//go:linkname seededMayRunGo runtime.seededMayRunGo
//go:nosplit
func seededMayRunGo() bool

// seededIsSocketCall reports whether seededSocketCall takes the place of a system call.
//
//go:nosplit
//go:norace
func seededIsSocketCall(trap, a1, a2, a3 uintptr) (is bool) {
	switch trap {
	case SYS_SOCKET:
		is = seededPid() != 0 // The process is a node.
	case SYS_EPOLL_CTL:
		is = seededIsSimulated(a3)
	case seededDup2, SYS_DUP3:
		is = seededIsSimulated(a1) || seededIsSimulated(a2)
	case SYS_FCNTL:
		is = seededIsSimulated(a1) && (a2 == F_DUPFD || a2 == F_DUPFD_CLOEXEC)
	case SYS_CLOSE, SYS_DUP, SYS_SETSOCKOPT, SYS_BIND, SYS_LISTEN, SYS_CONNECT, SYS_ACCEPT, SYS_ACCEPT4, SYS_SHUTDOWN,
		SYS_GETSOCKNAME, SYS_GETPEERNAME, SYS_READ, SYS_READV, SYS_RECVFROM, SYS_RECVMSG, SYS_RECVMMSG,
		SYS_WRITE, SYS_WRITEV, SYS_SENDTO, SYS_SENDMSG, seededSendmmsg:
		is = seededIsSimulated(a1)
	}
	return is && seededMayRunGo() // false in a signal handler, between fork and exec, or within Syscall
}

// seededServeSocket makes a system call on a simulated socket. It is nil in a program without package net.
//
//go:linkname seededServeSocket
var seededServeSocket func(trap, fd, size, flags, length uintptr, data, name, nameSize unsafe.Pointer) (int, Errno)

// seededSocketCall sorts the arguments of a system call into numbers and pointers. The pointers may point into the
// stack, so the stack must not move until they are converted from uintptr to unsafe.Pointer.
//
//go:nosplit
//go:norace
//go:nocheckptr
func seededSocketCall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	var size, flags, length uintptr
	var data, name, nameSize unsafe.Pointer
	switch trap {
	case SYS_BIND, SYS_CONNECT:
		name, length = unsafe.Pointer(a2), a3
	case SYS_GETSOCKNAME, SYS_GETPEERNAME:
		name, nameSize = unsafe.Pointer(a2), unsafe.Pointer(a3)
	case SYS_SETSOCKOPT:
		size, flags, data, length = a2, a3, unsafe.Pointer(a4), a5
	case SYS_READ, SYS_READV, SYS_WRITE, SYS_WRITEV:
		data, size = unsafe.Pointer(a2), a3
	case SYS_SENDTO:
		data, size, flags, name, length = unsafe.Pointer(a2), a3, a4, unsafe.Pointer(a5), a6
	case SYS_RECVFROM:
		data, size, flags, name, nameSize = unsafe.Pointer(a2), a3, a4, unsafe.Pointer(a5), unsafe.Pointer(a6)
	case SYS_SENDMSG, SYS_RECVMSG:
		data, flags = unsafe.Pointer(a2), a3
	case seededSendmmsg, SYS_RECVMMSG:
		data, size, flags = unsafe.Pointer(a2), a3, a4
	case SYS_EPOLL_CTL:
		a1 = a3
	default:
		size, flags = a2, a3
	}
	n := 0
	if seededServeSocket == nil {
		n, err = seededRealSocket(a1, a2, a3)
	} else {
		n, err = seededServeSocket(trap, a1, size, flags, length, data, name, nameSize)
	}
	if err != 0 {
		n = -1
	}
	return uintptr(n), 0, err
}

//go:linkname seededAllowsOutside runtime.seededAllowsOutside
func seededAllowsOutside() bool

// seededRealSocket opens a socket of the real machine for a node if the run allows it, and otherwise notes that it
// wanted one.
//
//go:linkname seededRealSocket
//go:noinline
func seededRealSocket(family, kind, protocol uintptr) (int, Errno) {
	if !seededAllowsOutside() {
		seededNote("refused a raw socket") // The note tells the command what the node has tried.
		return -1, EPERM
	}
	fd, _, errno := seededKernelCall(&[7]uintptr{SYS_SOCKET, family, kind, protocol})
	return int(fd), Errno(errno)
}
