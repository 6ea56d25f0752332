package firewall

import (
	"fmt"
	"iter"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"unsafe"
)

// A birth identifies a process, and says when it has started.
type birth struct {
	ticks int64 // hundredths of a second since the boot
	pid   int
}

// isAfter reports whether the process b has started after the process other.
func (b birth) isAfter(other birth) bool {
	const maxPerTick = 10_000 // A larger step back means that the IDs have wrapped around.
	if b.ticks != other.ticks {
		return b.ticks > other.ticks
	}
	return b.pid > other.pid || other.pid-b.pid > maxPerTick
}

// birthCutoff returns a birth that precedes the births of all future processes.
func birthCutoff() birth {
	const clockBoottime, tick = 7, 10_000_000
	var now syscall.Timespec
	// After an error in either step, some earlier processes count as started later.
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0)
	text, _ := os.ReadFile("/proc/sys/kernel/ns_last_pid")
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return birth{now.Nano() / tick, pid}
}

// A process is what /proc/PID/stat says.
type process struct {
	birth
	parent int
	isFork bool // The process still runs its parent's program.
}

func readProcess(pid int) (p process, ok bool) {
	const parentAt, flagsAt, startAt, forkedWithoutExec = 1, 6, 19, 0x40 // counted from the field after the name
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))            // The process may have ended.
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	if len(fields) <= startAt {
		return p, false
	}
	var flags uint64
	_, err := fmt.Sscan(fields[parentAt]+" "+fields[flagsAt]+" "+fields[startAt], &p.parent, &flags, &p.ticks)
	p.pid, p.isFork = pid, flags&forkedWithoutExec != 0
	return p, err == nil
}

var thisProcess = sync.OnceValue(func() process {
	p, _ := readProcess(os.Getpid()) // Without /proc, the firewall refuses everything anyway.
	return p
})

// status returns the first value in a line of /proc/PID/status, such as "Uid", or -1. PID is the caller: the thread
// that has made the suspended system call c.
func (c call) status(key string) (value int) {
	text, _ := os.ReadFile(c.proc("status")) // The caller may have been killed.
	_, rest, _ := strings.Cut(string(text), "\n"+key+":")
	if _, err := fmt.Sscan(rest, &value); err != nil {
		return -1
	}
	return value
}

// lineage yields the caller's process and its ancestors, as long as they have started after this process.
func (c call) lineage() iter.Seq[process] {
	return func(yield func(process) bool) {
		for pid := c.status("Tgid"); ; {
			p, ok := readProcess(pid)
			if !ok || !p.isAfter(thisProcess().birth) || !yield(p) {
				return
			}
			pid = p.parent
		}
	}
}

// isInChild reports whether the caller runs a program that the command has started. A mere fork of the command, such as
// a run of a run server, does not count as a child.
func (c call) isInChild() bool {
	for p := range c.lineage() {
		if p.parent == thisProcess().pid {
			return false
		} else if !p.isFork {
			return true
		}
	}
	return c.status("Tgid") != thisProcess().pid
}

// isFromEarlierCommand reports whether the caller is left over from an earlier command. Commands reuse seccomp filters,
// so the calls of such a process reach the firewall of the current command. f.natives caches the threads that are known
// to belong to the current command. The process f.keeper and its descendants never count as left over; see
// DisownLeftovers.
func (f *Firewall) isFromEarlierCommand(c call) bool {
	thread := strconv.Itoa(int(c.pid))
	if f.natives[thread] {
		return false
	}
	lineage := slices.Collect(c.lineage())
	if slices.ContainsFunc(lineage, func(p process) bool { return !p.isAfter(f.started) }) &&
		!slices.ContainsFunc(lineage, func(p process) bool { return p.pid == f.keeper }) {
		return true
	}
	f.natives.add(thread)
	return false
}
