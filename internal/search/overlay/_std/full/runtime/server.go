// Added to package runtime by windtunnel: the run server, a process that stops where its first test begins.
//
// The server keeps the memory of that moment. A fork of it, the rewinder, runs one child after another in its own copy,
// and restores the copy between them; see rewind.go. Each child continues the test with one thread. Only for amd64.

package runtime

import (
	"internal/abi"
	shm "internal/goos"
	"internal/runtime/atomic"
	"unsafe"
)

const (
	seededCallBrk     = 12 // numbers of Linux system calls
	seededCallPread   = 17
	seededCallWait    = 61
	seededCallKill    = 62
	seededCallFcntl   = 72
	seededCallSetpgid = 109
	seededCallPrctl   = 157
	seededCallDup3    = 292

	seededMaxQuiesce = 2e9 // ns that the other threads have to become idle
)

// seededDescriptors has a bit for each descriptor that is open.
type seededDescriptors [16]uint64

var seededServer struct {
	requests  int32             // the descriptor on which the host requests runs
	inherited seededDescriptors // before the packages were initialised
	test      guintptr          // the goroutine that each run continues
	signals   sigset            // the signal mask that each run restores
	rewinder  *seededRewinder

	stopMonitor, monitorStopped atomic.Bool // the monitor is the runtime's sysmon thread

	serving  bool // this process is a run
	remapped bool // a run has changed mappings in a way that the rewinder cannot undo
}

//go:nosplit
func seededServerCall(number, a, b, c, d uintptr) uintptr {
	result, _, _ := seededKernelCall(&[7]uintptr{number, a, b, c, d})
	return result
}

// seededServerInit moves the descriptor for requests up, so that the program's descriptors get their usual numbers.
func seededServerInit() {
	const duplicate, lowest = 1030, 60 // F_DUPFD_CLOEXEC
	if seeded.run.Server.Enabled != 0 {
		seededServer.requests = int32(seededServerCall(seededCallFcntl, shm.RequestFile, duplicate, lowest, 0))
		closefd(shm.RequestFile)
	}
}

// seededServerBegin is called before the packages are initialised.
func seededServerBegin() {
	if seeded.run.Server.Enabled != 0 {
		systemstack(func() { seededServer.inherited = seededOpenDescriptors() })
	}
}

// seededOpenDescriptors returns the open descriptors, except for the poller's, which each run creates anew.
func seededOpenDescriptors() (set seededDescriptors) {
	const getFlags = 1
	for fd := range uintptr(64 * len(set)) {
		isOpen := int(seededServerCall(seededCallFcntl, fd, getFlags, 0, 0)) >= 0
		if isOpen && !(netpollinited() && netpollIsPollDescriptor(fd)) {
			set[fd/64] |= 1 << (fd % 64)
		}
	}
	return set
}

// seededServeRuns makes this process a run server; mcall calls it. If an obstacle, such as an open file, prevents that,
// the process runs its test and ends as usual, so that TestMain cleans up.
func seededServeRuns(gp *g) {
	s := &seededServer
	if seededOpenDescriptors() != s.inherited {
		seededObstruct(shm.ObstacleFile) // records the obstacle
	}
	if seeded.run.Start.Obstacle != shm.NoObstacle {
		gogo(&gp.sched)
	}
	seededDropThreads()
	lock(&mheap_.lock)
	mheap_.grow(1) // as the first allocation of each run would
	unlock(&mheap_.lock)
	const shared = 1
	codes, err := mmap(nil, unsafe.Sizeof(seededCodes), _PROT_READ|_PROT_WRITE, _MAP_ANON|shared, -1, 0)
	if err != 0 {
		seededStopServer(shm.ObstacleSystem)
	}
	seededSharedCodes = uintptr(codes) // a cache that all runs share
	s.test.set(gp)
	s.remapped = false
	sigprocmask(_SIG_SETMASK, &sigset_all, &s.signals)
	r := seededNewRewinder()
	s.rewinder = r
	seededWriteMarker()
	for status := uint32(seededRetired << 8); status == seededRetired<<8; { // this exit code asks for a new rewinder
		top := unsafe.Pointer(uintptr(unsafe.Pointer(&r.stack[len(r.stack)-256])) &^ 15)
		pid := clone(_SIGCHLD, top, nil, nil, unsafe.Pointer(abi.FuncPCABIInternal(seededRewind)))
		if pid <= 0 {
			seededStopServer(shm.ObstacleSystem)
		}
		status = 0
		seededServerCall(seededCallWait, uintptr(pid), uintptr(unsafe.Pointer(&status)), 0, 0)
	}
	exit(0)
}

//go:nosplit
func seededStopServer(obstacle shm.Obstacle) { // records why the server cannot serve, and exits
	seededObstruct(obstacle)
	exit(1)
}

// seededDropThreads waits until the other threads hold nothing, and makes the scheduler forget them: a fork has none.
func seededDropThreads() {
	seededServer.stopMonitor.Store(true)
	for began := nanotime(); !seededThreadsIdle(); usleep(200) {
		if nanotime()-began > seededMaxQuiesce {
			seededStopServer(shm.ObstacleThread)
		}
	}
	lock(&sched.lock)
	for mget() != nil {
		sched.nmfreed++
	}
	unlock(&sched.lock)
	newmHandoff.haveTemplateThread, newmHandoff.waiting = 0, false
}

func seededThreadsIdle() bool {
	lock(&newmHandoff.lock)
	idle := newmHandoff.haveTemplateThread == 0 || newmHandoff.waiting
	unlock(&newmHandoff.lock)
	lock(&sched.lock)
	if sched.sysmonwait.Load() {
		sched.sysmonwait.Store(false)
		notewakeup(&sched.sysmonnote)
	}
	running := mcount() - sched.nmidle - sched.nmsys - int32(extraMLength.Load())
	unlock(&sched.lock)
	return idle && running <= 1 && seededServer.monitorStopped.Load()
}

// seededStopMonitor is called by the monitor thread. In a server that is ready it does not return.
func seededStopMonitor() {
	for never := uint32(0); seededServer.stopMonitor.Load(); {
		seededServer.monitorStopped.Store(true)
		futexsleep((*uint32)(noescape(unsafe.Pointer(&never))), 0, -1)
	}
}

//go:nosplit
func seededWriteMarker() { // tells the host that the server is ready for a run
	const setFlags = 4 // All runs share the flags of these files, such as O_NONBLOCK.
	seededServerCall(seededCallFcntl, 0, setFlags, 0, 0)
	seededServerCall(seededCallFcntl, 1, setFlags, 0, 0)
	write1(1, unsafe.Pointer(&seeded.run.Server.Marker), int32(len(seeded.run.Server.Marker)))
}

//go:nosplit
func seededDieWithParent() {
	const setDeathSignal = 1
	seededServerCall(seededCallPrctl, setDeathSignal, _SIGKILL, 0, 0)
}

// seededEnterRun is the first function of a run. It is on the system stack of the server's thread.
//
//go:nosplit
func seededEnterRun() {
	// closefd is written in assembly, so returning from it also sets up the registers that Go code expects.
	closefd(seededServer.requests)
	seededResume()
}

// seededResume continues the test.
func seededResume() {
	s, run := &seededServer, seeded.run
	closefd(s.rewinder.pristine) // the descriptor from which the rewinder reads the original pages
	closefd(s.rewinder.pagemap)
	seededServerCall(seededCallSetpgid, 0, 0, 0, 0)
	seededDieWithParent()
	getg().m.procid, seededRealStart, s.serving = uint64(gettid()), seededRealTime(), true
	atomic.Store64(&run.Server.Pid, getg().m.procid)
	for _, gp := range allgs {
		if gp.seeded.id == 0 {
			continue
		}
		gp.seeded.name(gp.seeded.id) // Look up its delays in this run's schedule; given indexes the next delay.
		if at := uint64(gp.seeded.given); at < run.Given && !gp.seeded.runner {
			if first := &run.GivenDelays[at]; first.Goroutine == uint64(gp.seeded.id) && first.Point == 0 {
				seededStopServer(shm.ObstacleRank) // a goroutine that already exists cannot get a priority
			}
		}
	}
	if netpollinited() {
		seededRenewPoller()
	}
	sigprocmask(_SIG_SETMASK, &s.signals, nil)
	gogo(&s.test.ptr().sched)
}

// seededRenewPoller replaces the kernel's objects behind the descriptors of the poller.
func seededRenewPoller() {
	poller, event := epfd, netpollEventFd
	netpollinit()
	seededServerCall(seededCallDup3, uintptr(epfd), uintptr(poller), _O_CLOEXEC, 0)
	seededServerCall(seededCallDup3, netpollEventFd, event, _O_CLOEXEC, 0)
	closefd(epfd)
	closefd(int32(netpollEventFd))
	epfd, netpollEventFd = poller, event
	netpollWakeSig.Store(0)
}
