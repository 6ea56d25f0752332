package explain

import (
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// triesOfProgram is the number of processes that try the simpler variants of a failing program. A program is a set of
// concurrent calls that ops.Check has generated.
const triesOfProgram = 3

// reduceProgram returns the test that runs only the simplest program with the same failure, and the failing run. The
// bool is false if no program has failed.
func reduceProgram(
	ctx context.Context, t run.Test, found explore.Found, limit time.Duration,
) (run.Test, explore.Found, bool) {
	if !t.Programs { // the test generates no programs
		return t, found, false
	}
	described, err := t.Describe(ctx, found.File.Choices)
	if err != nil || described.Program == nil {
		return t, found, false
	}
	cause, name := found.Outcome.Failure, described.Program.Test
	p, err := program.Parse(described.Program.Program)
	if err != nil {
		return t, found, false
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	only := t
	// With CommonStarts, most runs share one initialization of the packages. A failure may be rarer then.
	only.CommonStarts = !run.MayNeedOwnStart(found.File.Choices)
	only.Name = regexp.QuoteMeta(name) + "/" + p.Reduce(func(programs []string) string {
		return firstFailing(limited, t, run.Play{Test: name, Programs: programs}, cause)
	}).String()
	searched := only
	// The program may have several failures. A run with another failure is postponed: it neither passes nor fails.
	searched.Postpones = func(f *explore.Failure) bool { return !t.Same(f, cause) }
	// With TwinEvery -1, no seed is run twice to check determinism.
	reports, err := explore.Campaign{
		Scenarios: []explore.Scenario{searched.Scenario(ctx)}, Base: found.Seed, For: limit, TwinEvery: -1,
	}.Explore(ctx)
	if err != nil || len(reports[0].Found) == 0 || !t.Same(reports[0].Found[0].Outcome.Failure, cause) {
		return t, found, false
	}
	return only, reports[0].Found[0], true
}

// firstFailing runs several programs and returns one that fails in the same way, or "".
func firstFailing(ctx context.Context, t run.Test, play run.Play, cause *explore.Failure) string {
	for seed := range uint64(triesOfProgram) {
		for rest := play; len(rest.Programs) > 0; {
			r, err := t.Run(ctx, run.Options{Chooser: choice.NewSeeded(explore.SeedAt(seed, 0)), Play: rest})
			if err != nil {
				return ""
			}
			if r.Program == nil {
				break
			}
			if t.Same(r.Failure, cause) {
				return r.Program.Program
			}
			// A program with a different failure has ended the run. Continue with the programs after it.
			rest.Programs = rest.Programs[max(slices.Index(rest.Programs, r.Program.Program), 0)+1:]
		}
	}
	return ""
}
