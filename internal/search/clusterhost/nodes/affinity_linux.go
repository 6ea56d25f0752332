package nodes

import (
	"os"
	"runtime"
	"strconv"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// An affinity keeps the host of a run and its nodes on one CPU. They take turns thousands of times a second, and waking
// a process on another CPU takes longer than most turns. The affinity only saves time, so errors are ignored.
type affinity struct {
	cpu          int
	one, allowed unix.CPUSet // the set with only cpu, and the host's original set
	pinned       bool        // whether the host's goroutine is pinned to cpu
}

// cpuRuns counts the runs of this process on each CPU.
var cpuRuns = struct {
	sync.Mutex
	byCPU map[int]int
}{byCPU: map[int]int{}}

// newAffinity takes a CPU with the fewest runs. It prefers the CPU of the caller, which the kernel has chosen with
// other processes in mind.
func newAffinity() *affinity {
	a := &affinity{}
	var current uint32
	_, _, errno := unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0)
	if errno != 0 || unix.SchedGetaffinity(0, &a.allowed) != nil {
		return nil
	}
	cpuRuns.Lock()
	defer cpuRuns.Unlock()
	a.cpu = int(current)
	for cpu := range 8 * int(unsafe.Sizeof(a.allowed)) {
		if a.allowed.IsSet(cpu) && cpuRuns.byCPU[cpu] < cpuRuns.byCPU[a.cpu] {
			a.cpu = cpu
		}
	}
	cpuRuns.byCPU[a.cpu]++
	a.one.Set(a.cpu)
	return a
}

// pin moves the calling goroutine to the CPU. The goroutine must start no process until unpin, because the process
// would inherit the affinity.
func (a *affinity) pin() {
	if a != nil && !a.pinned {
		runtime.LockOSThread()
		_ = unix.SchedSetaffinity(0, &a.one)
		a.pinned = true
	}
}

func (a *affinity) unpin() {
	if a != nil && a.pinned {
		_ = unix.SchedSetaffinity(0, &a.allowed)
		runtime.UnlockOSThread()
		a.pinned = false
	}
}

// number returns the CPU, or nil if there is none.
func (a *affinity) number() *int {
	if a == nil {
		return nil
	}
	return &a.cpu
}

// pinProcess moves the threads of a node to the CPU. The node's Go runtime has already counted the CPUs, so the count
// is not affected.
func (a *affinity) pinProcess(p *os.Process) {
	if a == nil || p == nil {
		return
	}
	threads, _ := os.ReadDir("/proc/" + strconv.Itoa(p.Pid) + "/task")
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			_ = unix.SchedSetaffinity(id, &a.one)
		}
	}
}

// release leaves the CPU to other runs.
func (a *affinity) release() {
	if a == nil {
		return
	}
	a.unpin()
	cpuRuns.Lock()
	defer cpuRuns.Unlock()
	cpuRuns.byCPU[a.cpu]--
}
