//go:build amd64 || arm64

package probe

import (
	"os"
	"reflect"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/simlib/natives"
)

// Some libraries save a few nanoseconds by calling these two functions through go:linkname. Both return the real time,
// even in a synctest bubble.

//go:linkname runtimeNow time.now
func runtimeNow() (sec int64, nsec int32, mono int64)

//go:linkname runtimeNanotime runtime.nanotime
func runtimeNanotime() int64

// monotonicOffset is the runtime's monotonic clock minus the Unix time, in nanoseconds.
var monotonicOffset int64

// linkedNow replaces runtimeNow.
func linkedNow() (sec int64, nsec int32, mono int64) {
	noteLinkedRead()
	now := time.Now()
	return now.Unix(), int32(now.Nanosecond()), now.UnixNano() + monotonicOffset
}

// linkedNanotime replaces runtimeNanotime.
func linkedNanotime() int64 {
	_, _, mono := linkedNow()
	return mono
}

// redirectLinkedClocks changes the machine code of this process: calls of the runtime's clock in the user's code and in
// its dependencies then read the clock of package time. Most programs have no such call, and stay as they are.
func redirectLinkedClocks() error {
	monotonicOffset = runtimeNanotime() - time.Now().UnixNano()
	code := machineCode()
	now, nanotime := reflect.ValueOf(runtimeNow).Pointer(), reflect.ValueOf(runtimeNanotime).Pointer()
	start := addressOf(code)
	targets := map[int]uintptr{} // by the offset of a call
	for at := 0; at+callSize <= len(code); at += nextCandidate(code[at:]) {
		pc := start + uintptr(at)
		target := callTarget(code[at:], pc)
		if target != now && target != nanotime || !isOutsideGoAndSimulator(pc) {
			continue
		}
		targets[at] = reflect.ValueOf(linkedNanotime).Pointer()
		if target == now {
			targets[at] = reflect.ValueOf(linkedNow).Pointer()
		}
	}
	if len(targets) == 0 {
		return nil
	}
	return replaceCode(code, func(changed []byte) {
		for at, target := range targets {
			setCallTarget(changed[at:], start+uintptr(at), target)
		}
	})
}

func isOutsideGoAndSimulator(pc uintptr) bool {
	return natives.OwnerOf(natives.StackOf([]uintptr{pc + 1})[0]) >= natives.Dependency
}

// machineCode returns the pages that have Go functions.
func machineCode() []byte {
	inside, page := reflect.ValueOf(linkedNow).UnsafePointer(), os.Getpagesize()
	start := unsafe.Add(inside, -int(uintptr(inside)%uintptr(page)))
	for runtime.FuncForPC(uintptr(start)-1) != nil {
		start = unsafe.Add(start, -page)
	}
	size := page
	for runtime.FuncForPC(uintptr(start)+uintptr(size)) != nil {
		size += page
	}
	return unsafe.Slice((*byte)(start), size)
}

func addressOf(b []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(b))) }

// replaceCode moves a changed copy over the code in one step, because other threads run it. The kernel flushes the
// instruction cache for pages that become executable.
func replaceCode(code []byte, change func([]byte)) error {
	changed, err := syscall.Mmap(-1, 0, len(code), syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_PRIVATE|syscall.MAP_ANONYMOUS)
	if err != nil {
		return os.NewSyscallError("mmap", err)
	}
	copy(changed, code)
	change(changed)
	if err := syscall.Mprotect(changed, syscall.PROT_READ|syscall.PROT_EXEC); err != nil {
		return os.NewSyscallError("mprotect", err)
	}
	const mayMove, fixed = 1, 2
	from, to, size := addressOf(changed), addressOf(code), uintptr(len(code))
	_, _, errno := syscall.Syscall6(syscall.SYS_MREMAP, from, size, size, mayMove|fixed, to, 0)
	if errno != 0 {
		return os.NewSyscallError("mremap", errno)
	}
	return nil
}
