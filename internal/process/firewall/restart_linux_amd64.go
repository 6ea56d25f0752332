package firewall

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strconv"
	"syscall"
)

// timers has the numbers of the system calls that set a timer.
var timers = []uint32{syscall.SYS_ALARM, syscall.SYS_SETITIMER, syscall.SYS_TIMER_CREATE, syscall.SYS_TIMER_SETTIME}

// restartCalls begins to trace the process that makes the system call c, so that no signal lets its later calls on
// files fail with EINTR.
//
// The firewall's seccomp filter suspends these calls, and a signal can interrupt a suspended call until the firewall
// has received it. If the signal's handler lacks SA_RESTART, a call such as mkdir then fails, which it never does on a
// local disk. Only a tracer can prevent that. The process of the command that the firewall runs is not traced, only its
// children: exec.Cmd.Wait would mistake its ptrace stops for its exit, and Go's handlers have SA_RESTART anyway.
func (f *Firewall) restartCalls(c call) {
	thread := strconv.Itoa(int(c.pid))
	if f.seized[thread] {
		return
	}
	f.seized.add(thread)
	if c.isInChild() {
		seized := make(chan struct{})
		go trace(c, seized)
		<-seized
	}
}

// trace seizes the threads of the caller's process, and serves them and their forks until they have ended.
func trace(c call, seized chan<- struct{}) {
	const seize, options = 0x4206, syscall.PTRACE_O_TRACECLONE | syscall.PTRACE_O_TRACEFORK
	runtime.LockOSThread() // The tracer is a thread.
	defer runtime.UnlockOSThread()
	threads, _ := os.ReadDir(c.proc("task")) // The caller may have been killed.
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			ptrace(seize, id, options)
		}
	}
	close(seized)
	for {
		// The flags select this thread's tracees, and none of the commands that it has started for other goroutines.
		var status syscall.WaitStatus
		id, err := syscall.Wait4(-1, &status, syscall.WNOTHREAD|syscall.WCLONE, nil)
		if err == nil && status.Stopped() {
			resume(id, status)
		} else if err != nil && !errors.Is(err, syscall.EINTR) {
			return
		}
	}
}

// ptrace makes a request. It fails only for a thread that has ended, has another tracer, or may not be traced.
func ptrace(request uintptr, thread int, data uintptr) {
	_, _, _ = syscall.Syscall6(syscall.SYS_PTRACE, request, uintptr(thread), 0, data, 0, 0)
}

// resume lets a stopped tracee go on as it would without a tracer.
func resume(thread int, status syscall.WaitStatus) {
	const listen, eventStop = 0x4208, 128
	switch event, signal := status>>16, status.StopSignal(); {
	case event == 0: // The signal is about to be delivered.
		restartCall(thread)
		ptrace(syscall.PTRACE_CONT, thread, uintptr(signal))
	case event == eventStop && signal != syscall.SIGTRAP: // The process stays stopped until SIGCONT.
		ptrace(listen, thread, 0)
	default:
		ptrace(syscall.PTRACE_CONT, thread, 0)
	}
}

// restartCall has the kernel repeat a thread's interrupted call after the signal's handler, if only the firewall can
// have made it wait.
func restartCall(thread int) {
	const restartIfAsked, restartAlways = 1<<64 - 512, 1<<64 - 513 // -ERESTARTSYS and -ERESTARTNOINTR
	var r syscall.PtraceRegs
	if syscall.PtraceGetRegs(thread, &r) != nil || r.Rax != restartIfAsked {
		return
	}
	c := call{notification: notification{
		pid: uint32(thread), number: uint32(r.Orig_rax), args: [6]uint64{r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9},
	}}
	if c.waitsOnlyForFirewall() {
		r.Rax = restartAlways
		_ = syscall.PtraceSetRegs(thread, &r) // The thread may have been killed.
	}
}

// waitsOnlyForFirewall reports whether a call never fails with EINTR by itself. Opening a named pipe, for example, can.
func (c call) waitsOnlyForFirewall() bool {
	change, ok := fileCalls[c.number]
	if !ok {
		_, mounts := mountSources[c.number]
		return mounts || slices.Contains(timers, c.number) ||
			c.number == abi.bind || c.number == abi.listen || c.number == syscall.SYS_PRCTL
	} else if change.operands[0].use != opens {
		return true
	}
	targets, err := c.targets(change)
	if err != nil || len(targets) == 0 {
		return err != nil
	}
	info, err := c.lstat(targets[0].place)
	return err != nil || info.Mode()&os.ModeNamedPipe == 0
}
