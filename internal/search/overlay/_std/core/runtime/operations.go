// Added to package runtime by windtunnel: the log of operations (shm.Operations), from which a report tells what
// happened. It allocates nothing and runs on the system stack, so it does not change the run.

package runtime

import (
	"internal/abi"
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededMaxLogged is the number of frames that a stack of the log can have.
const seededMaxLogged = 64

var seededLog struct {
	// stacks finds a stack in the log by its hash. A new entry replaces any entry with the same index.
	stacks [1 << 14]struct {
		hash  uint64
		stack uint32
	}
	line    seededTaken // Each line of a stack is formatted here.
	running guintptr    // the goroutine that was picked last
}

// seededLogs reports whether operations are logged.
//
//go:nosplit
func seededLogs() bool { return seeded.run.Flags&shm.FlagOperations != 0 && seeded.run.Started != 0 }

// seededLogEntry adds an entry, and returns it for the caller to complete.
func seededLogEntry(gp *g, action shm.Action) *shm.Operation {
	log, b := &seeded.run.Operations, seeded.bubble
	if action == shm.IsDelayed && log.EarlyEnd == 0 { // after half a ring more, keep Early and write to Late
		log.EarlyEnd = log.Total + shm.MaxOperations/2
	}
	entry := &log.Early[log.Total%shm.MaxOperations]
	if log.EarlyEnd != 0 && log.Total >= log.EarlyEnd {
		entry = &log.Late[(log.Total-log.EarlyEnd)%shm.MaxOperations]
	}
	log.Total++
	*entry = shm.Operation{
		Goroutine: gp.seeded.id, Point: gp.seeded.points, Action: action, At: uint64(b.now - b.seeded.began),
		Panicking: gp._panic != nil && !gp._panic.goexit,
	}
	return entry
}

// seededLogPoint logs a point of a goroutine, whose stack begins at a frame pointer.
func seededLogPoint(gp *g, action shm.Action, frame, object uintptr, access shm.Access, cases []scase) {
	entry := seededLogEntry(gp, action)
	entry.Stack, entry.Access, entry.Objects[0] = seededLogStack(gp, frame), access, uint64(object)
	entry.Closed = object != 0 && len(cases) == 1 && cases[0].c.closed != 0
	n := 0
	for _, c := range cases {
		if c.c != nil && n < shm.MaxObjects {
			entry.Objects[n] = uint64(uintptr(unsafe.Pointer(c.c)))
			n++
		}
	}
}

// seededSelected is called with the index of the case that a select statement has chosen, or -1 for its default.
func seededSelected(cases []scase, sends, chosen int) {
	gp := getg()
	if !seededLogs() || gp.bubble == nil || gp.seeded.exempt {
		return
	}
	systemstack(func() {
		entry := seededLogEntry(gp, shm.Selects)
		if chosen < 0 {
			return
		}
		c := cases[chosen].c
		entry.Case, entry.Objects[0], entry.Closed = int32(chosen+1), uint64(uintptr(unsafe.Pointer(c))), c.closed != 0
		if chosen >= sends { // The compiler stores the receives last, in reverse order.
			entry.Case = int32(chosen - len(cases))
		}
	})
}

// seededLogWake logs that a goroutine becomes runnable.
func seededLogWake(gp *g) {
	entry := seededLogEntry(gp, shm.IsWoken)
	if waker := getg().m.curg; waker != nil && waker.bubble != nil && waker != seeded.bubble.root {
		entry.Waker = waker.seeded.id
	}
}

// seededLogBlock logs that the goroutine which ran last is waiting now, if it is. The scheduler calls it.
func seededLogBlock() {
	gp := seededLog.running.ptr()
	seededLog.running = 0
	if gp != nil && readgstatus(gp) == _Gwaiting && !gp.seeded.exempt && seeded.collecting == nil {
		seededLogEntry(gp, shm.Blocks).Stack = seededLogStack(gp, gp.sched.bp)
	}
}

// seededLogRun logs that the scheduler has picked a goroutine.
func seededLogRun(gp *g) {
	seededLog.running.set(gp)
	seededLogEntry(gp, shm.Runs)
}

// seededLogStack returns the value of shm.Operation.Stack for the stack that begins at a frame pointer.
func seededLogStack(gp *g, frame uintptr) uint32 {
	var pcs [seededMaxLogged]uintptr
	n, hash := 0, uint64(gp.startpc)
	for ; n < len(pcs) && frame >= gp.stack.lo && frame < gp.stack.hi; n++ {
		pcs[n] = *(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize))
		frame, hash = *(*uintptr)(unsafe.Pointer(frame)), seededHash(hash, uint64(pcs[n]), 0)
	}
	return seededLogText(hash, func() {
		seededLog.line.write(funcname(findfunc(gp.startpc)))
		seededLogLine()
		for _, pc := range pcs[:n] {
			seededLogFrames(pc)
		}
	})
}

// seededLogText returns shm.Operation.Stack for the text with a hash. It calls write if the log lacks that text.
func seededLogText(hash uint64, write func()) uint32 {
	known := &seededLog.stacks[hash%uint64(len(seededLog.stacks))]
	if known.hash == hash {
		return known.stack
	}
	log := &seeded.run.Operations
	begin := log.StackLen
	write()
	if log.StackLen == shm.MaxStacks {
		return 0
	}
	log.StackLen++ // The memory is zeroed, so this adds a NUL.
	known.hash, known.stack = hash, uint32(begin)+1
	return known.stack
}

// seededLogFrames writes the functions at a return address, without wrappers and the functions of the runtime.
func seededLogFrames(pc uintptr) {
	f := findfunc(pc - 1)
	if !f.valid() {
		return
	}
	inlined, frame := newInlineUnwinder(f, pc-1)
	for ; frame.valid(); frame = inlined.next(frame) {
		function := inlined.srcFunc(frame)
		if name := function.name(); function.funcID != abi.FuncIDWrapper && !stringslite.HasPrefix(name, "runtime.") {
			file, line := inlined.fileLine(frame)
			seededLog.line.writeFrame(name, file, line)
			seededLogLine()
		}
	}
}

// seededLogLine moves the formatted line to the log.
func seededLogLine() {
	log, line := &seeded.run.Operations, &seededLog.line
	log.StackLen += uint64(copy(log.Stacks[log.StackLen:], line.Text[:line.TextLen]))
	line.TextLen = 0
}
