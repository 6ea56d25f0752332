package typesearch

import (
	"context"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// Doubt implements search.Generator.
func (s *suite) Doubt(ctx context.Context, t run.Test, f explain.Finding) string {
	switch {
	case f.Kind == explain.NoEnd:
		return "a call or a goroutine keeps running, which a generated argument may have asked for"
	case f.Kind == explain.TestRace, f.Kind == explain.TestCrash:
		return "it is in a stub of the package's tests, which need not be meant for these calls"
	case f.OutOfMemory:
		return "the values of earlier runs may have used up the memory"
	case f.Program == nil:
		return "it is no failure of the generated calls, but of the code that was copied from a test"
	}
	p, err := program.Parse(f.Program.Program)
	if err != nil {
		return err.Error()
	}
	test := s.testOf(f)
	if doubt := test.Doubt(f.Program.Kind, p, test.pkg.Accesses(f.Accesses)); doubt != "" {
		return doubt
	}
	if f.Program.Kind == program.Hang && test.OnlyLocks && waitsByDesign(ctx, t, *f.Program) {
		return "a call also waits when the calls follow each other, and not only for a mutex"
	}
	// Check cannot compare what ends its process with the sequential orders, so a control run does.
	if f.Program.Kind == program.Crash || f.Program.Kind == program.Race {
		if control, err := explain.Specify(ctx, t, *f.Program); err == nil && control.Problem != "" {
			return "the same calls also fail one after the other, so their order or an argument may not be allowed"
		}
	}
	return ""
}

// waitsByDesign reports whether a call of a program does not return in a sequential order either, unless all goroutines
// then wait for mutexes, which nothing can unlock any more.
func waitsByDesign(ctx context.Context, t run.Test, f program.Finding) bool {
	play := run.Play{Test: f.Test, Programs: []string{f.Program}, Specify: true}
	if r, err := t.Run(ctx, run.Options{Chooser: choice.NewSeeded(1), Play: play}); err != nil || r.LeftAtLocks {
		return false
	}
	control, _ := explain.Specify(ctx, t, f) // After an error it has no results.
	return slices.ContainsFunc(slices.Concat(control.Possible...), func(results []string) bool { return results == nil })
}
