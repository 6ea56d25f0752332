package http

import (
	"net"
	"syscall"
)

// hasNothingToRead reports whether an idle connection has nothing to read: neither its end nor unexpected data.
func hasNothingToRead(c net.Conn) bool {
	nothing := true
	control(c, func(fd uintptr) { nothing = wouldBlock(fd) })
	return nothing
}

// control calls f with the file descriptor of a connection, if it has one.
func control(c net.Conn, f func(fd uintptr)) {
	if raw, ok := c.(syscall.Conn); ok {
		if raw, err := raw.SyscallConn(); err == nil {
			_ = raw.Control(f) // if it is closed already, f is not called
		}
	}
}
