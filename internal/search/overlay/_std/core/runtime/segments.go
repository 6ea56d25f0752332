// Added to package runtime by windtunnel: which TCP writes arrive in two parts, and the record of the reads that
// notice it.

package runtime

import (
	shm "internal/goos"
	"internal/runtime/sys"
	_ "unsafe"
)

// seededSplit counts a write of more than one segment, and returns where it is split: a value such as shm.SplitFirst.
//
//go:linkname seededSplit
func seededSplit() uint8 {
	run := seeded.run
	split := run.Splits[run.LongWrites%shm.SplitGroups] // the choices for long writes, used round-robin
	run.LongWrites++
	return split
}

// seededShortRead records that a read returns got bytes, where it would return whole bytes without the split.
//
//go:linkname seededShortRead
func seededShortRead(got, whole int) {
	run := seeded.run
	if run.ShortReads == shm.MaxShortReads {
		return
	}
	read := &run.FirstShortReads[run.ShortReads]
	run.ShortReads++
	read.Got, read.Whole, read.TextLen = uint64(got), uint64(whole), 0
	if run.Flags&shm.FlagDescribe == 0 {
		return
	}
	gp, pc, sp := getg(), sys.GetCallerPC(), sys.GetCallerSP()
	// On the goroutine's own stack this could make the stack grow, which would move the program's data.
	systemstack(func() {
		var stack unwinder
		var pcs [32]uintptr
		stack.initAt(pc, sp, 0, gp, unwindSilentErrors)
		n := tracebackPCs(&stack, 0, pcs[:])
		(*seededTaken)(&read.Point).writeStack(pcs[:n], "runtime.", "net.", "bufio.", "bytes.", "crypto/tls.")
	})
}
