// Package frames tells the code under test from the simulator in a stack.
package frames

import (
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const module = "github.com/windtunnel/windtunnel/"

// frameworkFunctions are the prefixes of functions that are never the place at which a program waits.
var frameworkFunctions = []string{
	"runtime.", "iter.", "context.", "time.", "sync.", "slices.", "maps.",
	module + "core.", module + "core/rpc.", module + "core/blocking.", module + "sim.",
}

// IsFramework reports whether a function belongs to the simulator or to what programs wait with.
func IsFramework(function, file string) bool {
	return !strings.HasSuffix(file, "_test.go") &&
		slices.ContainsFunc(frameworkFunctions, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}

// Line is a line of source.
type Line struct {
	File   string
	Number int
	Callee string // the function that the line calls, without its package and receiver
}

// String returns the line as "driver.go:12".
func (l Line) String() string { return fmt.Sprintf("%s:%d", filepath.Base(l.File), l.Number) }

// UnderTest returns at most n lines of the code under test in a stack of runtime.Callers, the innermost first.
func UnderTest(stack []uintptr, n int) (found []Line) {
	all := runtime.CallersFrames(stack)
	callee := ""
	for more := true; more && len(found) < n; {
		var frame runtime.Frame
		frame, more = all.Next()
		if strings.HasSuffix(frame.File, ".go") && !IsFramework(frame.Function, frame.File) {
			found = append(found, Line{frame.File, frame.Line, callee})
		}
		name := strings.ReplaceAll(frame.Function, "[...]", "")
		callee = name[strings.LastIndexByte(name, '.')+1:]
	}
	return found
}
