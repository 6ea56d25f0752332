package sourcetree

import (
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// A mode says where the runs of a test take place. A test only moves on to later modes.
type mode int

const (
	guarded mode = iota // in the user's module, which no run has tried to change
	untried             // in a copy, which may not work for the test
	private             // in a copy
	inPlace             // in the user's module, which the test changes as under go test, one run at a time
)

func (m mode) usesCopy() bool { return m == untried || m == private }

// unseen has the ways to change files of which the overlay reports nothing.
const unseen = shm.UsesProcess | shm.UsesC

// An Ending is how a process has ended.
type Ending struct {
	Log            records.Log
	Passed, Failed bool // both are false if the process was killed or has not started
	HasDelays      bool
	IsFinal        bool // the run must not be repeated, unless the overlay has stopped it
}

// A placement is the state of one run, which may take several processes.
type placement struct {
	test    mode // what is known of the test
	process mode // where the next process runs; it differs from test for a control run
	// hasBeenGuarded says that a process of this run has had the mode guarded. That mode is tried only once per run, so
	// that next cannot alternate between modes forever.
	hasBeenGuarded bool
}

// next returns the state after a process, and whether the run needs another process.
func (p placement) next(e Ending) (_ placement, again bool) {
	isStopped, hasEscaped := e.Log.Has(records.Stopped), e.Log.Has(records.Escaped)
	p.hasBeenGuarded = p.hasBeenGuarded || p.process == guarded
	moveTo := func(m mode) placement { return placement{m, m, p.hasBeenGuarded} }
	switch {
	// A move of a file was refused that plain go test would allow, so run the test in place; see View.Run.
	case e.Log.Uses.Has(shm.UsesRefusedMove):
		return moveTo(inPlace), isStopped || p.process.usesCopy() && !e.IsFinal
	case p.process == inPlace && p.test == untried && !e.Passed: // The copy was not the cause of the failure.
		return moveTo(private), false
	case p.process == inPlace:
		return moveTo(inPlace), false
	case p.process.usesCopy() && (isStopped || hasEscaped):
		// The test changes the user's files from a copy, too. It must see one tree, and not parts of two.
		return moveTo(inPlace), isStopped || !e.IsFinal
	case hasEscaped && e.Log.Uses.Has(shm.UsesOriginal):
		return moveTo(inPlace), false
	case isStopped, hasEscaped:
		return moveTo(max(p.test, untried)), isStopped || !e.IsFinal
	case p.process == untried && e.Passed:
		return moveTo(private), false
	case p.process == guarded, !e.Failed, e.IsFinal:
	case !p.hasBeenGuarded && !e.Log.Has(records.Changed) && !e.Log.Uses.Has(unseen):
		// The run has failed without writing, so its replay would run in the user's module. Confirm the failure there.
		p.process = guarded
		return p, true
	case p.process == untried && !e.HasDelays && e.Log.Uses.Has(unseen|shm.UsesOriginal):
		// For example, the test may write a relative path, and read it by the path of its source file.
		p.process = inPlace
		return p, true
	}
	return p, false
}
