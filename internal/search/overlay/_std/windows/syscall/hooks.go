// Added to package syscall by windtunnel: the scheduling points and errors that a seeded test has on Linux.

package syscall

import (
	"sync"
	_ "unsafe"
)

//go:linkname seededOn runtime.seededOn
func seededOn() bool

var (
	seededEnvOnce sync.Once
	seededEnvLock sync.RWMutex
)

// seededAsOnLinuxEnv adds the scheduling points (a Once and a lock) that an access to the environment has on Linux.
func seededAsOnLinuxEnv(writes bool) {
	if !seededOn() {
		return
	}
	seededEnvOnce.Do(func() {})
	if writes {
		seededEnvLock.Lock()
		defer seededEnvLock.Unlock()
	} else {
		seededEnvLock.RLock()
		defer seededEnvLock.RUnlock()
	}
}

// seededStandsFor reports whether a socket in memory returns e where Winsock returns target.
func (e Errno) seededStandsFor(target error) bool {
	switch e {
	case ECONNRESET, EPIPE:
		return target == WSAECONNRESET || target == WSAECONNABORTED
	case ECONNREFUSED:
		return target == Errno(10061) // WSAECONNREFUSED
	case EADDRINUSE:
		return target == Errno(10048) // WSAEADDRINUSE
	}
	return false
}

// seededPipeSize returns the buffer size of a pipe. It is large in a seeded test, where a write that blocks on a full
// pipe would stop all goroutines.
func seededPipeSize() uint32 {
	if seededOn() {
		return 16 << 20
	}
	return 0
}
