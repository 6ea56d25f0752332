//go:build !windtunnel_portable

package http

import (
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// canInspect reports whether this platform can count a socket's unacknowledged bytes, and wait for data without a read
// buffer.
const canInspect = true

// unacknowledged returns how many bytes written to a TCP connection the peer's system has not acknowledged.
func unacknowledged(c net.Conn) (n int64, ok bool) {
	control(c, func(fd uintptr) {
		pending, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
		n, ok = int64(pending), err == nil
	})
	return n, ok
}

// wouldBlock reports whether a read of a socket would have to wait. It runs for each request and never blocks, so it
// uses a raw system call, which bypasses Go's scheduler and the allocation of unix.Recvfrom.
func wouldBlock(fd uintptr) bool {
	var b byte
	//nolint:gosec // the system writes one byte
	_, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&b)), 1,
		unix.MSG_PEEK|unix.MSG_DONTWAIT, 0, 0)
	return errno == unix.EAGAIN
}

// waitReadable returns a function that waits until there is something to read from a connection, its end included, or
// its deadline has passed. Unlike a read, it needs no buffer.
func waitReadable(c net.Conn) func() {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return func() {}
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return func() {}
	}
	waited := false
	isReadable := func(fd uintptr) bool {
		if waited {
			return true
		}
		waited = true
		return !wouldBlock(fd)
	}
	return func() {
		waited = false
		_ = raw.Read(isReadable) // the read that follows has the same error
	}
}
