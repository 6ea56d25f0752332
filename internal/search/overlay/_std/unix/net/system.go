// Added to package net by windtunnel: what sockets in memory need of Linux and macOS alike.

package net

import (
	shm "internal/goos"
	"syscall"
)

type memoryHandle = int

const (
	memoryNoSocket    = -1
	memoryReusePort   = 15*shm.IsLinux + 0x200*shm.IsDarwin // SO_REUSEPORT
	memoryTruncated   = syscall.MSG_TRUNC
	memoryRealRefusal = syscall.ECONNREFUSED
	memoryRealInUse   = syscall.EADDRINUSE
)

// memoryFileKey returns the same key for all paths of an existing file.
func memoryFileKey(name string) (string, error) {
	var file syscall.Stat_t
	if err := syscall.Stat(name, &file); err != nil {
		return "", err
	}
	return "unix/" + memoryNumber(int(file.Dev)) + "/" + memoryNumber(int(file.Ino)), nil
}
