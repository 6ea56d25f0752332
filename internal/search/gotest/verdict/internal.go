package verdict

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
)

// InternalError is a crash of the code that windtunnel adds to the standard library. It says nothing about the test.
type InternalError struct {
	Cause string        // the first line that the runtime has printed
	At    records.Frame // the innermost frame of windtunnel
}

func (e *InternalError) Error() string {
	return fmt.Sprintf("internal error of windtunnel, not of the test; please report it: %s (in %s at %s:%d)",
		e.Cause, e.At.Function, filepath.Base(e.At.File), e.At.Line)
}

// crashCauses are the prefixes of the dumps of crashes that the running code has caused. Other signals may arrive at
// any line.
var crashCauses = []string{"panic: ", "fatal error: ", "SIGSEGV: "}

// limitCause is the prefix of the fatal error with which the simulator ends a program that exceeds a limit, such as its
// memory limit.
const limitCause = "fatal error: windtunnel: "

// internalError returns the error for a process that has crashed in the simulator's own code, and otherwise nil.
func (j judge) internalError(log records.Log) *InternalError {
	cause, _, _ := strings.Cut(log.Dump, "\n")
	isCause := func(prefix string) bool { return strings.HasPrefix(cause, prefix) }
	if log.Deadlocked || isCause(limitCause) || !slices.ContainsFunc(crashCauses, isCause) {
		return nil
	}
	if at, ok := j.simulatorFrame(crashedStack(log)); ok {
		return &InternalError{cause, at}
	}
	return nil
}

// crashedStack returns the stack that has caused a crash, with the frames of the runtime. The printed dump of a panic
// omits those frames.
func crashedStack(log records.Log) []records.Frame {
	if entry, ok := log.First(records.Panic); ok {
		// Search from the outermost frame, because inner calls may have recovered the panic and panicked again.
		for i, frame := range slices.Backward(entry.Stack) {
			if frame.Function == "runtime.gopanic" {
				return entry.Stack[i:]
			}
		}
	}
	for part := range strings.SplitSeq(log.Dump, "\n\n") {
		if frames := framesOf(part, stackFrame); len(frames) > 0 {
			return frames
		}
	}
	return nil
}

// simulatorFrame returns the simulator's frame if the crash is in the simulator, or in runtime code that the simulator
// has called. The overlay's wrappers in other packages, such as sync, do not count: they only pass on the program's
// arguments, so a nil pointer there is the program's bug.
func (j judge) simulatorFrame(stack []records.Frame) (_ records.Frame, ok bool) {
	for i, frame := range stack {
		name, _ := gotest.Below(j.pkg.Library, frame.File)
		folder, file := path.Split(name)
		isRoot := frame.Function == "internal/synctest.Run" && i+1 < len(stack) && stack[i+1].Function == "runtime.main"
		switch {
		case isRoot, strings.HasPrefix(file, "windtunnel_") && slices.Contains(simulating, folder):
			return frame, true
		// A crash in a garbage collection may come from the program's bad pointers.
		case folder != "runtime/", frame.Function == "runtime.GC":
			return records.Frame{}, false
		}
	}
	return records.Frame{}, false
}

// simulating has the folders of the standard library in which the overlay has logic of its own.
var simulating = []string{"runtime/", "net/", "os/", "syscall/"}
