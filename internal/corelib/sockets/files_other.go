//go:build !unix

package sockets

// maxFiles returns 0: this system has no limit of open files to ask for.
func maxFiles() int64 { return 0 }
