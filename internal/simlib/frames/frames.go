// Package frames separates the code under test from the simulator in a call stack.
//
// A Line is one frame of the code under test. A Site identifies a call for the faults that a World injects there. The
// primitives of package core count as the simulator, so a wait within rpc.Call belongs to the line that calls
// rpc.Call. Frames in test files always count as code under test.
package frames

import (
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const module = "github.com/windtunnel/windtunnel/"

// IsFramework reports whether a function belongs to the simulator, or to a library through which programs wait, such as
// sync, context or core/rpc.
func IsFramework(function, file string) bool {
	prefixes := []string{
		"runtime.", "iter.", "context.", "time.", "sync.", "slices.", "maps.", "log/slog.",
		module + "core.", module + "core/rpc.", module + "core/blocking.", module + "sim.",
		module + "core/role.(*Commands).", module + "core/internal/duty.", module + "core/internal/leaf.",
		module + "scenarios/internal/intercept.",
	}
	return !strings.HasSuffix(file, "_test.go") &&
		slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}

// Line is a line of source.
type Line struct {
	File     string
	Number   int
	Function string
	Callee   string // the function that the line calls, without its package and receiver
}

// String returns the line as "driver.go:12".
func (l Line) String() string { return fmt.Sprintf("%s:%d", filepath.Base(l.File), l.Number) }

// Name returns the name of the line's function, without its package and receiver.
func (l Line) Name() string { return declaredName(l.Function) }

// UnderTest returns at most n lines of the code under test in a stack of runtime.Callers, the innermost first.
func UnderTest(stack []uintptr, n int) []Line {
	skip := func(function, file string) bool { return IsFramework(function, file) || IsRPC(file) }
	return linesOutside(stack, n, skip)
}

// IsRPC reports whether a file belongs to package rpc. A function literal of rpc.Handle has the name of the caller
// into which Handle was inlined, so only its file shows its package.
func IsRPC(file string) bool {
	_, self, _, _ := runtime.Caller(0)
	return path.Dir(file) == path.Join(self, "../../../../core/rpc") && !strings.HasSuffix(file, "_test.go")
}

// linesOutside returns at most n lines of a stack, without the frames for which skip is true.
func linesOutside(stack []uintptr, n int, skip func(function, file string) bool) (found []Line) {
	all := runtime.CallersFrames(stack)
	callee := ""
	for more := true; more && len(found) < n; {
		var frame runtime.Frame
		frame, more = all.Next()
		if strings.HasSuffix(frame.File, ".go") && !skip(frame.Function, frame.File) {
			found = append(found, Line{frame.File, frame.Line, frame.Function, callee})
		}
		name := strings.ReplaceAll(frame.Function, "[...]", "")
		callee = name[strings.LastIndexByte(name, '.')+1:]
	}
	return found
}
