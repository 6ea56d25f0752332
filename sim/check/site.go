package check

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// site is a place in the user's code: an assertion or the origin of a panic.
type site struct {
	key      string // file:line, relative to the file's module
	function string
}

// frameworkPackages lists code that is never the place of a user's failure: code that asserts, runs the assertion,
// or panics for the type of a user's message.
var frameworkPackages = [...]string{
	"runtime.", "runtime/", "testing.", "reflect.", "iter.",
	"github.com/stretchr/testify/",
	"github.com/windtunnel/windtunnel/core.",
	"github.com/windtunnel/windtunnel/core/rpc.Method[",
	"github.com/windtunnel/windtunnel/core/wire.Plain[",
	"github.com/windtunnel/windtunnel/sim.",
	"github.com/windtunnel/windtunnel/sim/check.",
}

// findSite returns the innermost place on the calling goroutine's stack that is in the user's code: not in a
// function in helper, and not in the standard library.
func findSite(helper map[string]bool) site {
	pcs := make([]uintptr, 128)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	for {
		frame, more := frames.Next()
		if isUserCode(frame.Function) && !helper[frame.Function] {
			if file, ok := inModule(frame.File); ok {
				return site{key: fmt.Sprintf("%s:%d", file, frame.Line), function: frame.Function}
			}
		}
		if !more {
			return site{key: "unknown place"}
		}
	}
}

func isUserCode(function string) bool {
	for _, prefix := range frameworkPackages {
		if strings.HasPrefix(function, prefix) {
			return false
		}
	}
	return function != ""
}

// inModule returns the file's path relative to the root of its module. ok is false for the standard library. In
// a binary built with -trimpath, paths begin with the path of the module.
func inModule(file string) (relative string, ok bool) {
	if !filepath.IsAbs(file) && !strings.HasPrefix(file, "/") { // A binary for Windows may be built on Unix.
		info, known := debug.ReadBuildInfo()
		if !known {
			return file, true
		}
		if rest, ours := strings.CutPrefix(file, info.Main.Path+"/"); ours {
			return rest, true
		}
		return file, strings.Contains(file, "@") // a dependency's path has a version; the standard library's does not
	}
	for folder := filepath.Dir(file); ; folder = filepath.Dir(folder) {
		if text, err := os.ReadFile(filepath.Join(folder, "go.mod")); err == nil {
			relative, err := filepath.Rel(folder, file)
			return filepath.ToSlash(relative), err == nil && !strings.HasPrefix(string(text), "module std\n")
		}
		if folder == filepath.Dir(folder) {
			return filepath.Base(file), true // the source is not available, so only the name is certain
		}
	}
}

// Place is the position of a call in the user's code.
type Place struct {
	Function string
	File     string // as recorded by the compiler
	Line     int
	Short    string // file:line, relative to the file's module
}

// Places returns the calls of a stack, as returned by runtime.Callers, that are in the code under test and not
// in the code that runs it. The innermost call comes first.
func Places(stack []uintptr) []Place {
	var places []Place
	if len(stack) == 0 {
		return nil
	}
	for frames, more := runtime.CallersFrames(stack), true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if !isUserCode(frame.Function) {
			continue
		}
		if file, ok := inModule(frame.File); ok {
			places = append(places, Place{
				frame.Function, frame.File, frame.Line, fmt.Sprintf("%s:%d", file, frame.Line),
			})
		}
	}
	return places
}

// callerName returns the name of the function skip levels above the caller.
func callerName(skip int) string {
	pc, _, _, ok := runtime.Caller(skip + 1)
	if !ok {
		return ""
	}
	return runtime.FuncForPC(pc).Name()
}
