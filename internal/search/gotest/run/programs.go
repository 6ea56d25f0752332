package run

import "github.com/windtunnel/windtunnel/internal/abi/program"

// A test that calls Check of package sim/ops generates concurrent programs. A run of the search executes some of them,
// each under several schedules. When one fails, the search reduces the program first, and then the delays of a run that
// executes only this program, once.

const (
	programsPerRun = 8  // A run of the search executes this many programs.
	runsPerProgram = 15 // runs of each program
	runsPerPlayed  = 40 // runs of each program that a Play names
)

// Play selects which programs a run executes, and how.
type Play struct {
	Test     string // the test or subtest that executes the programs; empty if the run generates them
	Programs []string
	Specify  bool // report what Programs[0] does sequentially, instead of running it concurrently

	rareControl bool // a control run: can sequential calls, rarely and at random, give the same wrong result?
}

// IsSequential reports whether the run calls the operations sequentially, hundreds of times, and not concurrently.
func (p Play) IsSequential() bool { return p.Specify || p.rareControl }

// work returns what Check does in a run.
func (t Test) work(seed uint64, play Play) program.Work {
	w := program.Work{Seeded: true, Seed: seed}
	switch {
	case play.Test != "":
		w.Test, w.Programs, w.Runs, w.Specify = play.Test, play.Programs, runsPerPlayed, play.Specify
	case t.Programs: // the test generates programs
		w.Count, w.Runs = programsPerRun, runsPerProgram
	}
	if play.rareControl {
		w.Only = program.WrongResult // ignore findings of other kinds
	}
	return w
}
