// Added to package runtime by windtunnel: the Windows parts of the seeded scheduler.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededMaxCall is how long a system call may block before other goroutines may run.
const seededMaxCall = 2e9 // ns; longer than on Linux, because the thread may only be waiting for a CPU

func seededSleeps(thread uint64) bool { return true } // Windows cannot tell whether a thread waits for an event

// seededCall has the layout of the argument of asmstdcall, whose type has different names in different Go releases.
type seededCall struct{ function, n, args, r1, r2, err uintptr }

// seededStdcall calls a function of a DLL. Arguments may point only to variables that do not move.
func seededStdcall(function uintptr, args ...uintptr) uintptr {
	call := seededCall{function: function, n: uintptr(len(args))}
	systemstack(func() {
		call.args = uintptr(unsafe.Pointer(&args[0]))
		asmcgocall(asmstdcallAddr, noescape(unsafe.Pointer(&call)))
	})
	return call.r1
}

// seededWide copies ASCII text to a buffer as UTF-16, and returns the address of the buffer.
func seededWide(buffer []uint16, text string) uintptr {
	for i := range len(text) {
		buffer[i] = uint16(text[i])
	}
	buffer[len(text)] = 0
	return uintptr(unsafe.Pointer(&buffer[0]))
}

// seededFunction returns the address of a function in a DLL of the system.
func seededFunction(library, name string) (function uintptr) {
	systemstack(func() {
		var wide [32]uint16
		var narrow [32]byte
		seededWide(wide[:], library)
		function = uintptr(windowsFindfunc(windowsLoadSystemLib(wide[:]), narrow[:copy(narrow[:], name)+1]))
	})
	return function
}

func seededKernel32(name string, args ...uintptr) uintptr {
	return seededStdcall(seededFunction("kernel32.dll", name), args...)
}

// seededVariable has buffers for the name and the value of an environment variable, in UTF-16.
var seededVariable struct {
	name  [64]uint16
	value [1 << 15]uint16
}

// seededMapNamedRun maps the file that the variable shm.RunVariable names, or returns nil if that variable is not set.
func seededMapNamedRun() *shm.Run {
	const readWrite, shareAll, openExisting, pageReadWrite, mapWrite = 0xc0000000, 7, 3, 4, 2
	v := &seededVariable
	name, path := seededWide(v.name[:], shm.RunVariable), uintptr(unsafe.Pointer(&v.value))
	if uint32(seededKernel32("GetEnvironmentVariableW", name, path, uintptr(len(v.value)))) == 0 {
		return nil
	}
	file := seededKernel32("CreateFileW", path, readWrite, shareAll, 0, openExisting, 0, 0)
	mapping := seededKernel32("CreateFileMappingW", file, 0, pageReadWrite, 0, 0, 0)
	memory := seededKernel32("MapViewOfFile", mapping, mapWrite, 0, 0, unsafe.Sizeof(shm.Run{}))
	if memory == 0 {
		throw("windtunnel: the memory that is shared with the test's process cannot be mapped")
	}
	return (*shm.Run)(unsafe.Pointer(memory))
}

// seededExportVariable sets NAME=VALUE where package syscall reads it.
func seededExportVariable(variable string) {
	name, value, _ := stringslite.Cut(variable, "=")
	v := &seededVariable
	seededKernel32("SetEnvironmentVariableW", seededWide(v.name[:], name), seededWide(v.value[:], value))
}

// seededCPUTime returns the CPU time that the process has used, in ns.
func seededCPUTime() (used int64) {
	const process, unit = ^uintptr(0), 100
	systemstack(func() {
		var times struct{ created, exited, kernel, user int64 }
		at := uintptr(unsafe.Pointer(&times))
		seededKernel32("GetProcessTimes", process, at, at+8, at+16, at+24)
		used = (times.kernel + times.user) * unit
	})
	return used
}

// seededQuit preempts the goroutine of the thread mp, prints its stack as for SIGQUIT, and ends the process.
//
//go:yeswritebarrierrec
func seededQuit(mp *m) {
	gp := mp.curg
	panicking.Add(1) // This keeps the runtime from reporting a deadlock after freezetheworld.
	debug.asyncpreemptoff = 0
	for gp != nil && readgstatus(gp)&^_Gscan == _Grunning {
		freezetheworld()
	}
	seededThrowing = true
	print("SIGQUIT: quit\n\n")
	if gp != nil {
		goroutineheader(gp)
		traceback(^uintptr(0), ^uintptr(0), 0, gp)
	}
	exit(2)
}

// seededAwaitPipe acquires a semaphore. Meanwhile, virtual time passes as if the goroutine waited for the poller.
//
//go:linkname seededAwaitPipe
func seededAwaitPipe(sema *uint32) { semacquire1(sema, false, 0, 0, waitReasonIOWait) }

func init() {
	if digits := gogetenv(shm.AbortVariable); digits != "" {
		go seededAbortAfter(digits)
	}
}

// seededAbortAfter waits for the given decimal number of ns, then prints all stacks and exits, as SIGABRT would.
func seededAbortAfter(digits string) {
	limit := int64(0)
	for i := range len(digits) {
		limit = limit*10 + int64(digits[i]-'0')
	}
	timeSleep(limit)
	stopTheWorld(stwAllGoroutinesStack)
	print("SIGABRT: abort\n")
	gp := getg()
	systemstack(func() { tracebackothers(gp) })
	exit(2)
}
