package sim

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/frames"
	"github.com/windtunnel/windtunnel/internal/simlib/goroutines"
)

// callerUnderTest returns the file:line of the innermost caller that is code under test, or "".
func callerUnderTest() string {
	pcs := make([]uintptr, 64)
	if lines := frames.UnderTest(pcs[:runtime.Callers(2, pcs)], 1); len(lines) > 0 {
		return lines[0].String()
	}
	return ""
}

// place returns the file:line at which a parked task waits, or "".
func (t *task) place() string {
	_, stack := goroutines.Find(fmt.Sprintf("sim.(*task).call(%p", t))
	function := ""
	for line := range strings.Lines(stack) {
		place, isPlace := strings.CutPrefix(line, "\t")
		if !isPlace {
			function = line
			continue
		}
		place, _, _ = strings.Cut(strings.TrimSpace(place), " ")
		if file := place[:max(strings.LastIndexByte(place, ':'), 0)]; !frames.IsFramework(function, file) {
			return filepath.Base(place)
		}
	}
	return ""
}

func inBrackets(place string) string {
	if place == "" {
		return ""
	}
	return " (" + place + ")"
}
