package http

import (
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// canInspect reports whether the system shows the state of a connection.
const canInspect = true

// unacknowledged returns how many bytes written to a TCP connection the peer's system has not acknowledged.
func unacknowledged(c net.Conn) (n int64, ok bool) {
	control(c, func(fd int) {
		pending, err := unix.IoctlGetInt(fd, unix.SIOCOUTQ)
		n, ok = int64(pending), err == nil
	})
	return n, ok
}

// hasNothingToRead reports whether an idle connection has nothing to read: neither its end nor unexpected data.
func hasNothingToRead(c net.Conn) bool {
	nothing := true
	control(c, func(fd int) { nothing = wouldBlock(uintptr(fd)) })
	return nothing
}

// wouldBlock reports whether a read of a socket would have to wait. Each request asks, and the call never waits, so
// it goes without the scheduler and without the address that unix.Recvfrom allocates.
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

func control(c net.Conn, f func(fd int)) {
	if raw, ok := c.(syscall.Conn); ok {
		if raw, err := raw.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { f(int(fd)) }) // if it is closed already, f is not called
		}
	}
}
