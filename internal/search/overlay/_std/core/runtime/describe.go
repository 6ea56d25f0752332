// Added to package runtime by windtunnel: the record of delays and events, with stacks. "seeded" marks added names.

package runtime

import (
	shm "internal/goos"
	"internal/runtime/sys"
)

// seededTaken is the record of a delay that took place, or of a scheduling point that a goroutine has passed.
type seededTaken shm.Point

// seededTake records a delay.
func seededTake(gp *g, b *synctestBubble, point uint32, kind uint64) {
	run := seeded.run // the run's record, in memory that is shared with windtunnel
	if run.Taken == shm.MaxDelays {
		return
	}
	taken := (*seededTaken)(&run.TakenDelays[run.Taken])
	run.Taken++
	taken.fill(gp, b, point, kind, sys.GetCallerPC(), sys.GetCallerSP())
}

// fill records a point. pc and sp belong to the operation that called seededPoint, or to a function below it.
func (t *seededTaken) fill(gp *g, b *synctestBubble, point uint32, kind uint64, pc, sp uintptr) {
	t.Delay = shm.Delay{Goroutine: uint64(gp.seeded.id), Point: uint64(point), Kind: kind}
	t.At = uint64(b.now - b.seeded.began)
	t.Holds, t.TextLen = 0, 0 // Holds becomes 1 if a delay in Unlock makes a TryLock fail
	if seeded.run.Flags&shm.FlagDescribe != 0 {
		// On the goroutine's own stack this could make the stack grow, which would move the program's data.
		systemstack(func() { t.describe(gp, point, pc, sp) })
	}
}

// describe writes the function that the goroutine runs, and its stack. Point 0 is the goroutine's start; there it
// writes the stack of the goroutine that started it.
func (t *seededTaken) describe(gp *g, point uint32, pc, sp uintptr) {
	t.write(funcname(findfunc(gp.startpc)))
	var stack unwinder
	var pcs [21]uintptr
	n := 0
	if point != 0 {
		stack.initAt(pc, sp, 0, gp, unwindSilentErrors)
		n = tracebackPCs(&stack, 0, pcs[:])
	} else if starter := getg().m.curg; starter != nil {
		stack.init(starter, unwindSilentErrors)
		n = tracebackPCs(&stack, 0, pcs[:])
	}
	t.writeStack(pcs[:n], "runtime.")
}

// writeStack writes the functions of a stack, except those whose names begin with a prefix in hidden.
func (t *seededTaken) writeStack(pcs []uintptr, hidden ...string) {
	for _, pc := range pcs {
		f := findfunc(pc - 1)
		if !f.valid() {
			continue
		}
		inlined, frame := newInlineUnwinder(f, pc-1)
		if name := inlined.srcFunc(frame).name(); !seededHasPrefix(name, hidden...) {
			file, line := inlined.fileLine(frame)
			t.writeFrame(name, file, line)
		}
	}
}

func (t *seededTaken) writeFrame(function, file string, line int) {
	t.write("\n")
	t.write(function)
	t.write("\t")
	t.write(file)
	t.write(":")
	t.writeNumber(line)
}

func (t *seededTaken) write(text string) {
	t.TextLen += uint64(copy(t.Text[t.TextLen:], text))
}

// writeNumber appends n in decimal. Like all code here it must not allocate, which would change the addresses of the
// program's own data.
func (t *seededTaken) writeNumber(n int) {
	if n >= 10 {
		t.writeNumber(n / 10)
	}
	if t.TextLen < shm.MaxText {
		t.Text[t.TextLen] = byte('0' + n%10)
		t.TextLen++
	}
}
