// Added to package net by windtunnel: the Windows-specific parts of the simulated, in-memory sockets.

package net

import (
	"internal/syscall/windows"
	"syscall"
)

type memoryHandle = syscall.Handle

const (
	memoryNoSocket    = syscall.InvalidHandle
	memoryReusePort   = syscall.SO_REUSEADDR
	memoryTruncated   = windows.MSG_TRUNC
	memoryRealRefusal = syscall.Errno(10061) // WSAECONNREFUSED: a real connect was refused
	memoryRealInUse   = syscall.Errno(10048) // WSAEADDRINUSE: the address of a real bind is in use
)

// memoryFileKey returns the same key for all paths of an existing file.
func memoryFileKey(name string) (string, error) {
	wide, err := syscall.UTF16PtrFromString(name)
	if err == nil {
		_, err = syscall.GetFileAttributes(wide)
	}
	if err != nil {
		return "", err
	}
	path, err := syscall.FullPath(name)
	return "unix/" + path, err
}
