//go:build !unix && !windows

package http

// wouldBlock is true: this system cannot tell without a read.
func wouldBlock(uintptr) bool { return true }
