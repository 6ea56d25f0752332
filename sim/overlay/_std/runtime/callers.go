// Added to package runtime by windtunnel: which package has called an operation.

package runtime

import (
	"internal/runtime/sys"
	"internal/stringslite"
)

// seededCaller returns the name of the innermost caller outside of the packages runtime, sync and time.
func seededCaller() (name string) {
	gp, pc, sp := getg(), sys.GetCallerPC(), sys.GetCallerSP()
	// On the goroutine's own stack this could make the stack grow, which would move the program's data.
	systemstack(func() { name = seededCallerAt(gp, pc, sp) })
	return name
}

func seededCallerAt(gp *g, pc, sp uintptr) string {
	var stack unwinder
	var pcs [8]uintptr
	stack.initAt(pc, sp, 0, gp, unwindSilentErrors)
	for _, pc := range pcs[:tracebackPCs(&stack, 0, pcs[:])] {
		f := findfunc(pc - 1)
		if !f.valid() {
			continue
		}
		inlined, frame := newInlineUnwinder(f, pc-1)
		name := inlined.srcFunc(frame).name()
		if !stringslite.HasPrefix(name, "runtime.") && !stringslite.HasPrefix(name, "sync.") &&
			!stringslite.HasPrefix(name, "time.") {
			return name
		}
	}
	return ""
}
