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
	systemstack(func() {
		var stack unwinder
		var pcs [8]uintptr
		stack.initAt(pc, sp, 0, gp, unwindSilentErrors)
		name = seededFirstOutside(pcs[:tracebackPCs(&stack, 0, pcs[:])], "runtime.", "sync.", "time.")
	})
	return name
}

// seededCallerOutside is seededFirstOutside for the goroutine that has switched to the system stack.
func seededCallerOutside(prefixes ...string) string {
	var stack unwinder
	var pcs [32]uintptr
	stack.init(getg().m.curg, unwindSilentErrors)
	return seededFirstOutside(pcs[:tracebackPCs(&stack, 0, pcs[:])], prefixes...)
}

// seededFirstOutside returns the innermost function of a stack whose name has none of the prefixes, or "".
func seededFirstOutside(pcs []uintptr, prefixes ...string) string {
	for _, pc := range pcs {
		if f := findfunc(pc - 1); f.valid() {
			inlined, frame := newInlineUnwinder(f, pc-1)
			if name := inlined.srcFunc(frame).name(); !seededHasPrefix(name, prefixes...) {
				return name
			}
		}
	}
	return ""
}

func seededHasPrefix(name string, prefixes ...string) bool {
	for _, prefix := range prefixes {
		if stringslite.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}
