// Added to package runtime by windtunnel: the processes that the program has started.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"unsafe"
)

var seededChildren [256]int32 // process IDs; 0 marks a free slot

// seededStarted is called when the program has started a process.
//
//go:linkname seededStarted
func seededStarted(pid int) {
	if !seeded.on || pid <= 0 {
		return
	}
	seededWaits.started = true
	seededUses(shm.UsesProcess)         // records for the search that the test starts processes
	seededObstruct(shm.ObstacleProcess) // a run that starts a process cannot use a run server
	for i := range seededChildren {
		if seededChildren[i] == 0 {
			seededChildren[i] = int32(pid)
			return
		}
	}
}

// seededHasChildren reports whether any child process still runs.
func seededHasChildren() bool {
	const waitid, process, exited, noHang, noWait = 247*goarch.IsAmd64 + 95*goarch.IsArm64, 1, 4, 1, 1 << 24
	for i, pid := range &seededChildren {
		if pid == 0 {
			continue
		}
		var ended [16]uint64 // siginfo_t; its first field, the signal, stays 0 if the child still runs
		const flags = exited | noHang | noWait
		_, errno := seededSystemCall(waitid, process, uintptr(pid), uintptr(unsafe.Pointer(&ended)), flags)
		if errno == 0 && ended[0] == 0 {
			return true
		}
		seededChildren[i] = 0
	}
	return false
}
