//go:build !unix && !windows

package http

// wouldBlock always returns true: on this system, only a read can tell whether a socket has data.
func wouldBlock(uintptr) bool { return true }
