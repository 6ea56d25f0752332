// Added to package net by windtunnel: the definitions for simulated (in-memory) sockets that Linux and macOS share.

package net

import (
	shm "internal/goos"
	"syscall"
)

type memoryHandle = int // the descriptor of a real socket

const (
	memoryNoSocket    = -1                                  // the memoryHandle of no real socket
	memoryReusePort   = 15*shm.IsLinux + 0x200*shm.IsDarwin // SO_REUSEPORT
	memoryTruncated   = syscall.MSG_TRUNC                   // the flag of a datagram that did not fit into the buffer
	memoryRealRefusal = syscall.ECONNREFUSED                // the error of a real connect that is refused
	memoryRealInUse   = syscall.EADDRINUSE                  // the error of a real bind to an address in use
)

// memoryFileKey returns the same key for all paths of an existing file.
func memoryFileKey(name string) (string, error) {
	var file syscall.Stat_t
	if err := syscall.Stat(name, &file); err != nil {
		return "", err
	}
	return "unix/" + memoryNumber(int(file.Dev)) + "/" + memoryNumber(int(file.Ino)), nil
}
