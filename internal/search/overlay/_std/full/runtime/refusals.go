// Added to package runtime by windtunnel: records the stacks that may have made a file write which the host's seccomp
// filter has refused; see shm.Schedule.Refused. Nothing here allocates, or is a point of the schedule.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

// seededNoteReturn is called when a system call or a call of C has returned, and its goroutine runs again.
//
//go:linkname seededNoteReturn
//go:nosplit
func seededNoteReturn() {
	if seeded.on && seeded.run.Refused != 0 {
		systemstack(seededRecordReturn)
	}
}

// seededRecordReturn leaves out the goroutines that copy the output of a child, whose stacks have no line of the test.
func seededRecordReturn() {
	if !seededHasPrefix(funcname(findfunc(getg().m.curg.gopc)), "os/exec.") {
		seeded.run.Refused--
		seededRecord(shm.EntryRefused, "", "")
	}
}
