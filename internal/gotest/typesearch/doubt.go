package typesearch

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
)

// Doubt implements search.Generator.
func (s *suite) Doubt(ctx context.Context, t run.Test, f explain.Finding) string {
	switch {
	case f.Kind == explain.NoEnd:
		return "a call or a goroutine keeps running, which a generated argument may have asked for"
	case f.Kind == explain.TestRace, f.Kind == explain.TestCrash:
		return "it is in a stub of the package's tests, which need not be meant for these calls"
	case f.Program == nil:
		return "it is no failure of the generated calls, but of the code that was copied from a test"
	}
	p, err := program.Parse(f.Program.Program)
	if err != nil {
		return err.Error()
	}
	if doubt := s.tests[testKey(f.Package, f.Test)].Doubt(f.Program.Kind, p); doubt != "" {
		return doubt
	}
	// Check cannot compare what ends its process with the sequential orders, so a control run does.
	if f.Program.Kind == program.Crash || f.Program.Kind == program.Race {
		if control, err := explain.Specify(ctx, t, *f.Program); err == nil && control.Problem != "" {
			return "the same calls also fail one after the other, so their order or an argument may not be allowed"
		}
	}
	return ""
}
