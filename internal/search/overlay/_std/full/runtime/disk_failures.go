// Added to package runtime by windtunnel: the paths that a program could not open or create. The host shows them if
// a service does not work, because the simulated disk may lack a file that the machine has.

package runtime

import shm "internal/goos"

// seededDiskKeepPath saves the unresolved path of a system call (number and arguments), after a byte for its errno.
func seededDiskKeepPath(call *[7]uintptr) {
	if call[0] == sys_openat || call[0] == sys_mkdirat {
		entry := &seededScratch().failure
		entry[1+copy(entry[1:len(entry)-1], seededGoString(call[2]))] = 0
	}
}

// seededDiskNoteFailure adds the kept path to shm.DiskFailures if its call has failed.
func seededDiskNoteFailure(call *[7]uintptr, errno uintptr) {
	const exists = 17 // EEXIST, which programs expect
	if errno == 0 || errno == exists || call[0] != sys_openat && call[0] != sys_mkdirat {
		return
	}
	m, entry := seededDisk.memory, &seededScratch().failure
	count, ring := &m.FailedReads, &m.ReadFailures
	if seededDiskModifies(call) {
		count, ring = &m.FailedWrites, &m.WriteFailures
	}
	entry[0] = byte(errno)
	ring[*count%shm.MaxFailures] = *entry
	*count++
}
