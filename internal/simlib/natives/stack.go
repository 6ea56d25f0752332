package natives

import (
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/frames"
	"github.com/windtunnel/windtunnel/internal/simlib/source"
)

// Stack is a list of calls, the innermost first.
type Stack []frames.Line

// StackOf resolves the result of runtime.Callers.
func StackOf(pcs []uintptr) (s Stack) {
	for all, more := runtime.CallersFrames(pcs), len(pcs) > 0; more; {
		var f runtime.Frame
		f, more = all.Next()
		s = append(s, frames.Line{File: f.File, Number: f.Line, Function: f.Function})
	}
	return s
}

// ParseStack reads one goroutine of runtime.Stack. The result start begins with the go statement that created the
// goroutine. If GODEBUG has tracebackancestors, it continues with the calls that led to that statement.
func ParseStack(text string) (calls, start Stack) {
	own, origin, _ := strings.Cut(text, "\ncreated by ")
	return parseCalls(own), parseCalls(origin)
}

func parseCalls(text string) (s Stack) {
	function := ""
	for line := range strings.Lines(text) {
		place, isPlace := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\t")
		if !isPlace {
			function, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "created by "), " in goroutine ")
			if arguments := strings.LastIndexByte(function, '('); arguments > 0 && strings.HasSuffix(function, ")") {
				function = function[:arguments]
			}
			continue
		}
		place, _, _ = strings.Cut(place, " +0x")
		if colon := strings.LastIndexByte(place, ':'); colon > 0 {
			number, _ := strconv.Atoi(place[colon+1:]) // The runtime wrote a number.
			s = append(s, frames.Line{File: place[:colon], Number: number, Function: function})
		}
	}
	return s
}

// Has reports whether the name of some function begins with a prefix.
func (s Stack) Has(prefix string) bool {
	return slices.ContainsFunc(s, func(l frames.Line) bool { return strings.HasPrefix(l.Function, prefix) })
}

// Culprit returns the line that a user would change: the innermost in the user's code, or else in a dependency. ok is
// false if only the standard library and the simulator are on the stack.
func (s Stack) Culprit() (_ frames.Line, ok bool) {
	for _, wanted := range []Owner{User, Dependency} {
		if at := slices.IndexFunc(s, func(l frames.Line) bool { return OwnerOf(l) == wanted }); at >= 0 {
			return s[at], true
		}
	}
	return frames.Line{}, false
}

// Owner says whose code a line is.
type Owner int

// The owners.
const (
	Standard   Owner = iota // Go's standard library
	Simulator               // this module's simulator and framework, without their tests
	Dependency              // a module in the module cache, or in a folder named vendor
	User
)

// OwnerOf returns the owner of a line.
func OwnerOf(l frames.Line) Owner {
	if _, inModule := source.InModule(l.File); !inModule || !strings.HasSuffix(l.File, ".go") {
		return Standard
	}
	ours, isOurs := strings.CutPrefix(l.Function, "github.com/windtunnel/windtunnel/")
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(ours, prefix) }
	switch {
	case strings.HasSuffix(l.File, "_test.go"):
		return User
	case frames.IsFramework(l.Function, l.File), source.IsSimulator(l.File), frames.IsRPC(l.File),
		isOurs && slices.ContainsFunc([]string{"sim/", "core/rpc/", "internal/"}, hasPrefix):
		return Simulator
	case strings.Contains(l.File, "@v"), strings.Contains(l.File, "/vendor/"):
		return Dependency
	}
	return User
}
