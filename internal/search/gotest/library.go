package gotest

import (
	"cmp"
	"path"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/process/portable"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// primitives are the name prefixes of the functions that implement an operation such as a lock or a channel send. The
// sleeps that reproduce a delay under plain go test must not be inserted into them. They include the sockets of package
// net, which the simulation replaces.
var primitives = []string{
	"runtime.", "sync.", "sync/", "internal/", "syscall.", "time.", "context.", "net.", "os.(*File).",
}

// LibrarySite returns the innermost line of the standard library on a stack that is neither in one of the primitives
// nor in a file that the overlay adds. operation is the function that this line has called, if any.
func (p Package) LibrarySite(stack []overlay.Frame) (operation string, at overlay.Frame) {
	for _, frame := range stack {
		name, ok := Below(p.Library, frame.File)
		if !ok {
			break
		}
		isPart := strings.HasPrefix(path.Base(name), "windtunnel_")
		for _, prefix := range primitives {
			isPart = isPart || strings.HasPrefix(frame.Function, prefix)
		}
		if !isPart {
			return operation, frame
		}
		operation = ShortFunction(frame.Function)
	}
	return "", overlay.Frame{}
}

// Site returns the CallSite of a stack, which is its innermost line outside the standard library. If the stack has no
// such line, Site returns its LibrarySite.
func (p Package) Site(stack []overlay.Frame) (operation string, at overlay.Frame) {
	if operation, at = p.CallSite(stack); at.File != "" {
		return operation, at
	}
	return p.LibrarySite(stack)
}

// PlainLine returns the file whose text plain go test compiles for the frame of a simulated run, and the frame's line
// in that text.
func (p Package) PlainLine(at overlay.Frame) (file string, line int) {
	if portable.On { // On macOS and Windows, plain runs use the overlay, too; see PlainFiles.
		return cmp.Or(p.patched[filepath.FromSlash(at.File)], p.CompiledFile(at.File)), at.Line
	}
	return p.CompiledFile(at.File), p.unpatchedLine(Source{}, at)
}

// unpatchedLine returns the number that a line has without the overlay.
func (p Package) unpatchedLine(source Source, at overlay.Frame) int {
	if patched := p.patched[filepath.FromSlash(at.File)]; patched != "" {
		return originalLine(source.lines(patched), source.lines(p.CompiledFile(at.File)), at.Line)
	}
	return at.Line
}

// originalLine converts the number of a line in a patched text. For a line that the patch has added, it returns the
// next statement. It returns 0 if there is none.
func originalLine(patched, original []string, number int) int {
	equalLines := func(lines []string, text string) (numbers []int) {
		for i, line := range lines {
			if strings.TrimSpace(line) == text {
				numbers = append(numbers, i+1)
			}
		}
		return numbers
	}
	for ; number >= 1 && number <= len(patched); number++ {
		text := strings.TrimSpace(patched[number-1])
		before, after := equalLines(original, text), equalLines(patched, text)
		if len(before) == len(after) && text != "" && !strings.HasPrefix(text, "//") {
			return before[len(equalLines(patched[:number-1], text))]
		}
	}
	return 0
}
