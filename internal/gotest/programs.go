package gotest

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/program"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// A test that calls Check of package sim/ops makes up concurrent programs. A run of the search plays some of them, each
// under several schedules. When one fails, the search reduces the program first, and then the delays of a run that
// plays only this program, once.

const (
	programsOfRun  = 8  // that a run of the search plays
	runsOfProgram  = 15 // in a run of the search
	runsOfTry      = 40 // of a simpler program
	triesOfProgram = 3  // processes that try the simpler ones
)

// programStrategy returns the strategy for the run of a seed. Programs have few points.
func programStrategy(seed uint64) overlay.Strategy {
	frequencies := [...]uint64{4, 8, 8, 15, 15, 30}
	return overlay.Strategy{Every: frequencies[seed>>8%uint64(len(frequencies))], Ranked: 16}
}

// work returns what Check does in a run.
func (t Test) work(seed uint64) program.Work {
	w := program.Work{Seeded: true, Seed: seed}
	if t.Programs {
		w.Count, w.Runs = programsOfRun, runsOfProgram
	}
	if t.only != nil {
		w.Test, w.Programs, w.Count, w.Runs = t.playing, t.only, 0, runsOfTry
		w.Specify = t.specify
	}
	return w
}

// plays returns the test with only some programs of one of its subtests, or of itself.
func (t Test) plays(test string, programs []string) Test {
	t.Name, t.playing, t.only = quoted(test), test, programs
	return t
}

// onlyLeavesGoroutines reports whether go.uber.org/goleak ended the process after all tests had passed. Programs leave
// goroutines behind, and Check reports those that are a fault of the type.
func onlyLeavesGoroutines(output []byte) bool {
	return bytes.Contains(output, []byte("goleak: Errors on successful test run"))
}

// playsPrograms reports whether a test has called Check, from the output of a run without any program.
func playsPrograms(r overlay.Result) bool {
	found := false
	_, err := program.ReadReports(r.Output, func(word string, _ []byte) error {
		found = found || word == program.CheckWord
		return nil
	})
	return found && err == nil
}

// programFailure describes the failure of a program. It returns nil if no program has failed.
func (t Test) programFailure(f *explore.Failure, r overlay.Result, output string) *program.Finding {
	before, _, _ := strings.Cut(output, raceWarning) // the process continues after a data race
	if begun, ok := program.LastBegun([]byte(before)); ok {
		t.ordinaryFailure(f, r, output)
		found := program.Finding{
			Kind: program.Crash, Test: begun.Test, Program: begun.Program, Text: f.Message + "\n" + begun.Calls,
		}
		if symptomOf(f) == dataRace {
			found.Kind = program.Race
		}
		f.Message = found.Details()
		return &found
	}
	found, ok := program.FirstFinding([]byte(output))
	if !ok {
		return nil
	}
	if !t.crash(f, found.Text) { // of another process, which plain go test has started
		f.Kind, f.Key = string(found.Kind), string(found.Kind)+" in "+found.Test
	}
	f.Message = found.Details() + "\n"
	return &found
}

// ReduceProgram returns the test that plays only the simplest program with the same failure, and the failing run. It is
// not ok if the failure is not that of a program.
func (t Test) ReduceProgram(ctx context.Context, found explore.Found, limit time.Duration) (Test, explore.Found, bool) {
	if !t.Programs {
		return t, found, false
	}
	account, err := t.Describe(ctx, found.File.Choices)
	if err != nil || account.Program == nil {
		return t, found, false
	}
	cause, name := found.Outcome.Failure, account.Program.Test
	p, err := program.Parse(account.Program.Program)
	if err != nil {
		return t, found, false
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	only := t
	only.Name = quoted(name) + "/" + t.simplest(limited, name, p, cause).String()
	reports, err := explore.Campaign{
		Scenarios: []explore.Scenario{only.Scenario(ctx)}, Base: found.Seed, For: limit, TwinEvery: -1,
	}.Explore(ctx)
	if err != nil || len(reports[0].Found) == 0 || !reports[0].Found[0].Outcome.Failure.Same(cause) {
		return t, found, false
	}
	return only, reports[0].Found[0], true
}

// simplest removes calls from a program, and simplifies them, as long as it fails in the same way.
func (t Test) simplest(ctx context.Context, test string, p program.Program, cause *explore.Failure) program.Program {
	for {
		var programs []string
		for _, simpler := range p.Simpler() {
			programs = append(programs, simpler.String())
		}
		failing, ok := t.plays(test, programs).firstFailing(ctx, cause)
		if !ok {
			return p
		}
		p = failing
	}
}

// firstFailing plays several programs and returns one that fails in the same way.
func (t Test) firstFailing(ctx context.Context, cause *explore.Failure) (program.Program, bool) {
	for seed := range uint64(triesOfProgram) {
		chooser := choice.NewSeeded(explore.SeedAt(seed, 0))
		schedule, _, _ := choice.ScheduleOf(chooser)
		result, err := t.run(ctx, chooser, schedule, false)
		if err != nil {
			return program.Program{}, false
		}
		if result.Passed {
			continue
		}
		if failure, details := t.failure(result); details.Program != nil && failure.Same(cause) {
			p, err := program.Parse(details.Program.Program)
			return p, err == nil
		}
	}
	return program.Program{}, false
}

// hideOps removes the functions of package sim/ops from stacks: it calls the operations.
func hideOps(points []overlay.Taken) {
	for i := range points {
		points[i].Stack = slices.DeleteFunc(points[i].Stack, func(frame overlay.Frame) bool {
			return program.Internal(frame.Function, frame.File)
		})
	}
}
