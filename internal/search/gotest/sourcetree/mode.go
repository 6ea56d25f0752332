package sourcetree

import "github.com/windtunnel/windtunnel/internal/process/writes"

// A mode is the set of special provisions that a process gets. With none, it runs in the user's repository, with the
// user's home folder, and may change neither. Flags are added to the mode of a test, and never removed.
type mode uint8

const (
	withCopy     mode = 1 << iota // a private copy of the repository
	withHome                      // a private home folder
	withRestarts                  // see writes.Monitor.RestartsCalls
	inPlace                       // no limit on writes, and no other run beside it; the other flags then have no effect

	private = withCopy | withHome
)

func (m mode) has(other mode) bool { return m&other != 0 }

// An Ending is how a process has ended.
type Ending struct {
	HasCleanedUp bool // the process has not started, or its tests have come to their end
	HasFailed    bool
	FailsAgain   bool // the process has failed, and another with the same settings would fail in the same way
	Writer       Writer
}

// An outcome is all that is known of a process that has ended.
type outcome struct {
	Ending
	writes.Record
	needs   mode // the private folder that stands for Record.Refused, if there is one
	changed mode // the private folders that the process may have changed
}

// A placement is the state of one run, which may take several processes.
type placement struct {
	test          mode // the mode that the test is known to need
	process       mode // the mode of the next process; it differs from test for a control run
	allowsInPlace bool // Tree.InPlace
	// isMinimal says that this run has been restarted without its unused private folders, or has never had an unused
	// one. A run is restarted in this way only once, so that next cannot alternate between modes forever.
	isMinimal bool
}

// next returns the state after a process, and whether the run needs another process.
func (p placement) next(o outcome) (_ placement, again bool) {
	p.isMinimal = p.isMinimal || !p.process.has(private)
	switch {
	case p.process.has(inPlace):
		return p, false
	case o.IsRefused && (p.allowsInPlace || o.Refused == ""):
		p.process = inPlace
	case o.IsRefused && o.needs&^p.process != 0:
		p.process |= o.needs
	case o.IsRefused:
		return p, false
	case o.HasFailed && o.WasInterrupted && !p.process.has(withRestarts):
		p.process |= withRestarts
	case o.FailsAgain && !p.isMinimal && o.changed != p.process&private:
		// The run has failed without using one of its private folders, which its replay would lack. Confirm the failure
		// without that folder.
		p.process &^= private
	default:
		return p, false
	}
	p.test |= p.process
	return p, true
}
