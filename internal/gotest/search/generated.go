package search

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A Generator is a Suite whose tests no author has written. Some of its runs have the race detector.
type Generator interface {
	Suite
	explain.Generator
	// Untested returns what it could generate no test for, with the reasons.
	Untested() []Searchable
	// Source returns the file with a test.
	Source(t run.Test) string
	// WithRaceDetector returns the test with the race detector in all of its runs.
	WithRaceDetector(t run.Test) run.Test
	// Weight returns the share of a test in the time of the search, relative to the others.
	Weight(t run.Test) int
	// Advice names the command that writes a test as a draft.
	Advice(t run.Test) string
	// Doubt returns why a failure of a test may be no bug, or "".
	Doubt(ctx context.Context, t run.Test, f explain.Finding) account.Reason
}

func (c Config) isGenerated() bool {
	_, ok := c.Suite.(Generator)
	return ok
}

// forFailure returns the test with the binary that can show a failure.
func (c Config) forFailure(t run.Test, cause *explore.Failure) run.Test {
	if g, ok := c.Suite.(Generator); ok && verdict.SymptomOf(cause) == verdict.DataRace {
		return g.WithRaceDetector(t)
	}
	return t
}

// weightOf returns contender.weight.
func weightOf(t run.Test) int {
	if g, ok := t.Harness.(Generator); ok {
		return g.Weight(t)
	}
	return 1
}

func isNote(f explain.Finding) bool { return f.Note != "" }

// weigh turns the failure of a generated test into a note if the evidence for it is weak. Its few control runs are
// made after an interrupt, too.
func (e *env) weigh(t run.Test, f *explain.Finding) {
	if g, ok := e.Suite.(Generator); ok && f.Accepted == "" {
		f.Note = g.Doubt(context.WithoutCancel(e.ctx), t, *f)
	}
}
