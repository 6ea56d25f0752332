package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/simlib/frames"
	"github.com/windtunnel/windtunnel/internal/simlib/source"
)

// This file has the exceptions that Config.IsTestCode makes in the search for data races.
//
// A script is a workload task, or a task that a script has started in test code. A script may hand a value of the code
// under test to another script through a plain variable, and the detector would report each later use of that value.
// Happens-before edges between all scripts prevent these reports, but also hide the scripts' real races in the code
// under test. Each handover begins with a race in test code, so the scripts are ordered only from the first such race
// on.

// scriptOrder orders the scripts of a run with each other.
type scriptOrder struct {
	steps detector.Edge // happens after every step of a script
	// early happens after the steps that scripts took before isOrdered was set. Every task acquires it from then on: a
	// handover is reported only at the end of its step, and the script may have passed the value to any task by then.
	early     detector.Edge
	isOrdered bool
	sharedAt  string // the line of the race that has set isOrdered; empty if the scripts were ordered from the start
	count     int    // the number of scripts that have started
}

// isScript reports whether a task is a script. o is nil for a goroutine that is not a task.
func (r *raceWatch) isScript(o *origin) bool {
	return r.world.config.IsTestCode != nil && o != nil && (o.task.workload || o.byTestCode)
}

// isCalledByTestCode reports whether the running task has called the simulator from test code.
func (r *raceWatch) isCalledByTestCode() bool {
	lines := frames.UnderTest(callers(), 1)
	if len(lines) == 0 {
		return false
	}
	file, _ := source.InModule(lines[0].File)
	return r.world.config.IsTestCode(file)
}

// sharingOfTest returns the line of test code that excuses a data race, or "". A race is excused if both of its lines
// are test code, or if one line is test code and both tasks are scripts.
func (r *raceWatch) sharingOfTest(earlier, later access) string {
	isTestCode := r.world.config.IsTestCode
	if isTestCode == nil {
		return ""
	}
	first, second := earlier.outsideAssertions(), later.outsideAssertions()
	if !isTestCode(first.File) {
		first, second = second, first
	}
	if isTestCode(first.File) && (isTestCode(second.File) || r.isScript(earlier.origin) && r.isScript(later.origin)) {
		return fmt.Sprintf("%s:%d", first.File, first.Line)
	}
	return ""
}

// outsideAssertions returns the line of an access. If the access is within testify, it returns the line that has called
// the assertion.
func (a access) outsideAssertions() detector.Frame {
	calls := a.calls()
	return calls[max(0, slices.IndexFunc(calls, func(f detector.Frame) bool {
		return !strings.HasPrefix(f.Function, "github.com/stretchr/testify/")
	}))]
}

// orderAfterScripts is called by a task whose step begins.
func (r *raceWatch) orderAfterScripts(t *task) {
	if !r.scripts.isOrdered {
		return
	}
	r.scripts.early.Acquire()
	if r.isScript(r.origins[t]) {
		r.scripts.steps.Acquire()
	}
}

// noteScriptStep is called by a task that stops running.
func (r *raceWatch) noteScriptStep(t *task) {
	if !r.isScript(r.origins[t]) {
		return
	}
	r.scripts.steps.Release()
	if !r.scripts.isOrdered {
		r.scripts.early.Release()
	}
}

// firstSharingLine returns the line of the race after which races between scripts were hidden, or "" if the run has
// only one script.
func (s *scriptOrder) firstSharingLine() string {
	if s.count < 2 {
		return ""
	}
	return s.sharedAt
}
