//go:build unix && (!linux || windtunnel_portable)

package http

import (
	"errors"
	"syscall"
)

// wouldBlock reports whether a read of a socket would have to wait. The sockets of package net are non-blocking.
func wouldBlock(fd uintptr) bool {
	var b [1]byte
	_, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
	return errors.Is(err, syscall.EAGAIN)
}
