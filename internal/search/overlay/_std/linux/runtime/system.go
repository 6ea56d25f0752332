// Added to package runtime by windtunnel: the Linux parts of the seeded scheduler.

package runtime

import (
	"internal/goarch"
	"internal/stringslite"
	"unsafe"
)

const seededMaxCall = 300e6 // real ns that a thread may block in a system call before other goroutines may run

const seededGetClock = 228*goarch.IsAmd64 + 113*goarch.IsArm64 // clock_gettime

// seededSystemCall makes a raw system call, without telling the scheduler.
//
//go:nosplit
func seededSystemCall(number, a, b, c, d uintptr) (result, errno uintptr) {
	result, _, errno = seededKernelCall(&[7]uintptr{number, a, b, c, d})
	return result, errno
}

// seededCPUTime returns the CPU time that the process has used, in ns.
func seededCPUTime() int64 {
	const process = 2 // CLOCK_PROCESS_CPUTIME_ID
	var t timespec
	seededSystemCall(seededGetClock, process, uintptr(unsafe.Pointer(&t)), 0, 0)
	return t.tv_sec*1e9 + t.tv_nsec
}

// seededThreadText is the monitor thread's buffer: first for the name of a file in /proc, and then for its content.
var seededThreadText [64]byte

// seededSleeps reports whether a thread of this process waits for an event, which another goroutine may have to cause.
// A thread that computes, is stopped, or waits for a CPU, a disk or windtunnel's seccomp firewall will continue by
// itself, however slow the machine is. If /proc does not show the thread's state, the thread counts as waiting.
func seededSleeps(thread uint64) bool {
	if stringslite.HasPrefix(seededReadThread(thread, "/wchan\x00"), "seccomp") {
		return false
	}
	text := seededReadThread(thread, "/stat\x00")
	for at := len(text) - 3; at >= 0; at-- { // "12 (name) S 11 ...", where the name may have any character
		if text[at] == ')' {
			return text[at+2] == 'S'
		}
	}
	return true
}

// seededReadThread returns the beginning of a file of a thread in /proc, or "". It is valid until the next call.
func seededReadThread(thread uint64, file string) string {
	text := seededThreadText[:]
	end := copy(text, "/proc/self/task/")
	for rest := thread; rest > 0; rest /= 10 {
		end++
	}
	for at, rest := end-1, thread; rest > 0; at, rest = at-1, rest/10 {
		text[at] = byte('0' + rest%10)
	}
	copy(text[end:], file)
	fd := open(&text[0], _O_RDONLY|_O_CLOEXEC, 0)
	if fd < 0 {
		return ""
	}
	n := read(fd, unsafe.Pointer(&text[0]), int32(len(text)))
	closefd(fd)
	return slicebytetostringtmp(&text[0], int(max(n, 0)))
}
