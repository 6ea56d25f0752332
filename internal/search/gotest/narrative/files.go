package narrative

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// fileText describes an operation on files: "rename ./a to ./b". file has the name of the operation and then its paths,
// like overlay.Taken.File.
func fileText(file []string) string {
	if len(file) == 0 {
		return ""
	}
	return file[0] + " " + strings.Join(file[1:], " to ")
}

// shortFileText is fileText with only the last two elements of each path.
func shortFileText(file []string) string {
	file = slices.Clone(file)
	for i, path := range file {
		if names := strings.Split(path, "/"); len(names) > 3 {
			file[i] = "…/" + strings.Join(names[len(names)-2:], "/")
		}
	}
	return fileText(file)
}

// functionAt returns the name by which a report calls the function of a frame in a stack.
func functionAt(stack []overlay.Frame, at overlay.Frame) string {
	if slices.ContainsFunc(stack, func(f overlay.Frame) bool { return f.Function == "testing.removeAll" }) {
		return "the cleanup of t.TempDir"
	}
	return functionName(at.Function)
}

// isWithinCall reports whether a point is a file operation that is not the first in its call of the standard library,
// such as the write in os.WriteFile. A sleep before the whole call would not reproduce a delay at that point.
func (t narrator) isWithinCall(r overlay.Result, point overlay.Taken) bool {
	if len(point.File) == 0 || point.File[0] == "open" {
		return false
	}
	_, at := t.Package.CallSite(point.Stack)
	for _, o := range slices.Backward(r.Operations) {
		earlier := r.Stacks[o.Stack]
		if o.Action == shm.Performs && o.Goroutine == point.Goroutine && o.Point < point.Point && earlier.File != nil {
			_, earlierAt := t.Package.CallSite(earlier.Stack)
			return earlierAt == at && !slices.Equal(upTo(earlier.Stack, at), upTo(point.Stack, at))
		}
	}
	return false
}

// upTo returns the frames of a stack from the innermost one to a given one. It is empty if the stack lacks that frame.
func upTo(stack []overlay.Frame, at overlay.Frame) []overlay.Frame {
	return stack[:1+slices.Index(stack, at)]
}
