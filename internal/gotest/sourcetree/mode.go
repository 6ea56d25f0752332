package sourcetree

import "github.com/windtunnel/windtunnel/internal/process/writes"

// A mode says where the runs of a test take place. A test only moves on to later modes.
type mode int

const (
	guarded mode = iota // in the user's repository, which no run of the test has tried to change
	private             // in a copy
	inPlace             // in the user's repository, with no limit on writes, and with no other run beside it
)

// An Ending is how a process has ended.
type Ending struct {
	HasCleanedUp bool // the process has not started, or its tests have come to their end
	FailsAgain   bool // the process has failed, and another with the same settings would fail in the same way
}

// An outcome is all that is known of a process that has ended.
type outcome struct {
	Ending
	writes.Record
	isInRepository bool // Record.Refused is a path that a copy has
}

// A placement is the state of one run, which may take several processes.
type placement struct {
	test    mode // what is known of the test
	process mode // where the next process runs; it differs from test for a control run
	writing mode // where tests that write belong
	// hasBeenGuarded says that a process of this run has had the mode guarded. That mode is tried only once per run, so
	// that next cannot alternate between modes forever.
	hasBeenGuarded bool
}

// next returns the state after a process, and whether the run needs another process.
func (p placement) next(o outcome) (_ placement, again bool) {
	p.hasBeenGuarded = p.hasBeenGuarded || p.process == guarded
	switch {
	case o.IsRefused && (p.writing == inPlace || o.Refused == ""):
		p.test, p.process = inPlace, inPlace
	case o.IsRefused && p.process == guarded && o.isInRepository:
		p.test, p.process = private, private
	case p.process == private && o.FailsAgain && !p.hasBeenGuarded &&
		!o.IsRefused && !o.IsIncomplete && len(o.Changed) == 0:
		// The run has failed without writing, so its replay would run in the repository. Confirm the failure there.
		p.process = guarded
	default:
		return p, false
	}
	return p, true
}
