package search

import (
	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/findings/evidence"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// withEvidence returns the failure file of a finding of the searched test, with what a fix is judged by.
func withEvidence(searched string, e explain.Explanation, f explain.Finding) explore.File {
	p := e.Test.Package
	var lines []evidence.Line
	add := func(role evidence.Role, at gotest.Place) {
		lines = append(lines, evidence.Line{Role: role, File: at.File, Number: at.Line})
	}
	for _, a := range e.Account.Run.Assertions {
		if assertions.Broken(a) && a.Name == e.Cause.Key {
			add(evidence.Failing, gotest.Place{File: p.Relative(a.File), Line: a.Line})
		}
	}
	if e.Cause.Invariant && len(lines) == 0 {
		lines = evidence.Naming(p.Module, p.Folder, e.Cause.Key)
	}
	if len(f.Delays) <= account.MaxDelays { // More have not been reduced to those that matter.
		for _, d := range f.Delays {
			add(evidence.Racing, d.Place)
		}
	}
	if f.Statements != nil && f.Statements.Anomaly != "" {
		for _, s := range f.Statements.Shown {
			add(evidence.Racing, s.Place)
		}
	}
	file := evidence.Rate{Failed: f.Times, Runs: f.Runs}.AddTo(e.File)
	if searched != e.Test.Name {
		file = evidence.AddRatedTest(file, searched)
	}
	return evidence.AddLines(file, p.Module, lines...)
}
