// Added to package runtime by windtunnel: the operations that are not scheduling points, because Linux does not have
// them. Failure files count points, and must replay on every system.

package runtime

import (
	"internal/goarch"
	"unsafe"
)

// seededOwner says whose operation some code performs.
type seededOwner uint8

const (
	seededOfCaller  seededOwner = iota // the code is part of its caller's operation
	seededOfWindows                    // the code loads a DLL, or keeps buffers for system calls
	seededOfProgram                    // the operation counts as a point, as on Linux
)

// seededOwners caches the results of seededOwnerAt, by the hash of the address.
var seededOwners [1 << 12]struct {
	pc    uintptr
	owner seededOwner
}

func seededOwnerOf(function string) seededOwner {
	switch {
	case seededHasPrefix(function, "runtime.", "sync.", "sync/atomic.", "internal/sync."):
		return seededOfCaller
	case seededHasPrefix(function, "syscall.seededAsOnLinux", "internal/poll.SeededAsOnLinux"):
		return seededOfProgram // these functions pass the points that Linux has in their place
	case seededHasPrefix(function, "syscall.", "internal/syscall/", "internal/poll.", "golang.org/x/sys/windows."):
		return seededOfWindows
	}
	return seededOfProgram
}

// seededOwnerAt returns the owner of the code at a return address.
func seededOwnerAt(pc uintptr) seededOwner {
	known := &seededOwners[(pc^pc>>12)%uintptr(len(seededOwners))]
	if known.pc == pc {
		return known.owner
	}
	known.pc, known.owner = pc, seededOfCaller
	if f := findfunc(pc - 1); f.valid() {
		inlined, frame := newInlineUnwinder(f, pc-1)
		for ; frame.valid() && known.owner == seededOfCaller; frame = inlined.next(frame) {
			known.owner = seededOwnerOf(inlined.srcFunc(frame).name())
		}
	}
	return known.owner
}

// seededIsForeignPoint reports whether the running goroutine's operation exists only on Windows, and so is skipped.
//
//go:noinline
func seededIsForeignPoint() bool {
	gp, frame, owner := getg(), getfp(), seededOfCaller
	systemstack(func() {
		for owner == seededOfCaller && frame >= gp.stack.lo && frame < gp.stack.hi {
			owner = seededOwnerAt(*(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize)))
			frame = *(*uintptr)(unsafe.Pointer(frame))
		}
	})
	return owner == seededOfWindows
}
