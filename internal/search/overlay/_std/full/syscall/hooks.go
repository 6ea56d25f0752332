// Added to package syscall by windtunnel: signals that a seeded test sends to its own process,
// processes that it starts, and what a node of a cluster learns of its machine.

package syscall

import (
	"internal/goarch"
	"unsafe"
)

//go:linkname seededStarted runtime.seededStarted
func seededStarted(pid int) // tells the runtime that the program has started a process

//go:linkname seededNoteCall runtime.seededNoteCall
//go:nosplit
func seededNoteCall(trap, a1, a2, a3, a4 uintptr) // called before each system call

//go:linkname seededNoteReturn runtime.seededNoteReturn
//go:nosplit
func seededNoteReturn() // called after each system call

//go:linkname seededSleepCall runtime.seededSleepCall
//go:nosplit
func seededSleepCall(trap, a1, a2, a3, a5 uintptr) bool // simulates a call that only sleeps; false for others

//go:linkname seededTimeCall runtime.seededTimeCall
//go:nosplit
func seededTimeCall(trap, a1, a2 uintptr) bool // simulates a call that reads the clock or sleeps; false for others

//go:linkname seededGuardsFiles runtime.seededGuardsFiles
func seededGuardsFiles() bool // whether the run must not change the user's files

//go:linkname seededRefuse runtime.seededRefuse
func seededRefuse(name string) // ends the process to prevent a change of a file

//go:linkname seededRefusesChildren runtime.seededRefusesChildren
func seededRefusesChildren() bool // whether the program may start no process at all

//go:linkname seededRefusesDockerCommand runtime.seededRefusesDockerCommand
func seededRefusesDockerCommand(program string) bool // whether to refuse Docker's CLI

// seededMayStart reports whether the program may start another program.
func seededMayStart(program string) bool {
	if seededRefusesDockerCommand(program) {
		return false
	}
	if seededRefusesChildren() {
		seededNote("refused to start " + program + ", which could reach a real server")
	} else if seededGuardsFiles() { // The check of file changes cannot see into a child process.
		seededRefuse("")
	}
	return !seededRefusesChildren()
}

// seededNoteRefusal names a program that the confinement has kept from starting: seccomp refuses a new process, or
// Landlock refuses a file although its mode allows execution.
func seededNoteRefusal(program string, err error) {
	const executable = 1
	if err == EPERM || err == EACCES && Access(program, executable) == nil {
		seededNote("refused to start " + program)
	}
}

// seededSignalSelf reports whether a signal is for this process and was delivered. A node sees a fake process ID, so a
// signal that its program does not handle is sent to the real ID here, and has its default effect.
//
//go:linkname seededSignalSelf
func seededSignalSelf(pid int, s Signal) bool {
	switch {
	case pid != Getpid():
		return false
	case seededNotify != nil && seededNotify(s): // os/signal's hook: true if the program handles s
		return true
	case seededPid() == 0:
		return false
	}
	process, _ := rawSyscallNoError(SYS_GETPID, 0, 0, 0)
	thread, _ := rawSyscallNoError(SYS_GETTID, 0, 0, 0)
	RawSyscall(SYS_TGKILL, process, thread, uintptr(s)) // to this thread: nothing else runs before it ends the process
	return true
}

//go:linkname seededPid runtime.seededPid
//go:nosplit
func seededPid() int // the simulated process ID of a node, or 0 if the process is not a node

//go:linkname seededSignalled runtime.seededSignalled
var seededSignalled func(signal uint64) // the runtime calls it with each signal for the node

func init() {
	if seededPid() != 0 {
		seededSignalled = func(signal uint64) { Kill(Getpid(), Signal(signal)) }
	}
}

const seededTimerCreate = 283*goarch.IsAmd64 + 85*goarch.IsArm64 // timerfd_create

// seededMachine is what sysinfo says of a node's machine: it has run for an hour, and half of its 16 GiB are free.
var seededMachine = Sysinfo_t{Uptime: 3600, Totalram: 16 << 30, Freeram: 8 << 30, Procs: 10, Unit: 1}

// seededMachineCall takes the place of the system calls by which a node would reach the real machine. If done is false,
// the call is left to the kernel.
//
//go:nosplit
//go:norace
//go:nocheckptr
func seededMachineCall(trap, a1 uintptr) (r1 uintptr, err Errno, done bool) {
	switch {
	case seededPid() == 0:
	case trap == seededTimerCreate:
		return 0, ENOSYS, true
	case trap == SYS_UNAME:
		r1, _, errno := seededKernelCall(&[7]uintptr{trap, a1})
		if errno == 0 {
			seededNameMachine((*Utsname)(unsafe.Pointer(a1)))
		}
		return r1, Errno(errno), true
	case trap == SYS_SYSINFO:
		*(*Sysinfo_t)(unsafe.Pointer(a1)) = seededMachine
		return 0, 0, true
	}
	return 0, 0, false
}

//go:linkname seededHostname runtime.seededHostname
//go:nosplit
func seededHostname() string

//go:nosplit
//go:norace
func seededNameMachine(u *Utsname) {
	name := seededHostname()
	for i := range &u.Nodename {
		u.Nodename[i] = 0
		if i < len(name) {
			u.Nodename[i] = int8(name[i])
		}
	}
}

//go:linkname seededClockCall runtime.seededClockCall
//go:nosplit
func seededClockCall(trap, a1, a2 uintptr) (done bool) // simulates clock_gettime and gettimeofday
