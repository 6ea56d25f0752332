package search

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// withBinaryFor returns t with a binary that can reproduce a failure. For a data race in a generated test (a test that
// windtunnel has written for a type, with --types), that is the binary with the race detector.
func (e *env) withBinaryFor(t run.Test, cause *explore.Failure) run.Test {
	if g := e.traits.Generator; g != nil && verdict.SymptomOf(cause) == verdict.DataRace {
		return g.WithRaceDetector(t)
	}
	return t
}

func isNote(f explain.Finding) bool { return f.Note != "" }

// noteIfDoubtful turns the failure of a generated test into a note if the evidence for it is weak. It makes its few
// control runs even after an interrupt.
func (e *env) noteIfDoubtful(t run.Test, f *explain.Finding) {
	if g := e.traits.Generator; g != nil && f.Accepted == "" {
		f.Note = g.Doubt(context.WithoutCancel(e.ctx), t, *f)
	}
}
