package ops

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
)

// These limits bound the sequential runs that look for a rare result: a value that an operation returns only now and
// then, even without concurrency. A search makes thousands of concurrent runs, so it sees rare results that the few
// hundred sequential runs of explainsAfterMoreRuns miss.
const (
	maxRareRuns = 10_000
	maxRareTime = 2 * time.Second // real time; under `windtunnel test`, a stepBudget applies instead
)

// isRareResult reports whether a finding needs no concurrency, because an operation has a rare random result. s.c is
// the checker of the test, and s.p the generated program, whose field Beside has the calls of each concurrent
// goroutine. Under the seeded scheduler, only a control run for a wrong result (rareControl) makes this check.
func (s *specification) isRareResult(kind program.Kind, o outcome) bool {
	if kind != program.WrongResult || s.c.underScheduler && !s.c.rareControl || s.c.budget.spent {
		return false
	}
	// A run with one goroutine is itself sequential. A finding that is being shrunk has already passed this check.
	isRare := len(s.p.Beside) == 1 || !s.c.isShrinking && s.explainsByRareResult(o)
	if isRare && s.c.underScheduler {
		// Tell the host that the test has a rare random result.
		records.Random.Send(s.c.t.Name(), "")
		s.c.processUnusable = true // A later finding of this process could not be replayed without these extra runs.
	}
	return isRare
}

// explainsByRareResult repeats the program's sequential runs to find operations whose results vary. It reports whether
// the concurrent outcome o matches a sequential order once these results are ignored.
func (s *specification) explainsByRareResult(o outcome) bool {
	outer := s.c.budget // Restore the step budget afterwards, so that using it up here does not discard the finding.
	defer func() { s.c.budget = outer }()
	first, started := make([]outcome, len(s.orders)), time.Now()
	for i := 0; i < maxRareRuns && (s.c.underScheduler || time.Since(started) < maxRareTime); i++ {
		again := s.c.sequential(s.p, s.orders[i%len(first)], awaitBackground)
		switch {
		case again.end != ended, again.startedGoroutines:
			return false
		case i < len(first):
			first[i] = again
		case !s.equal(first[i%len(first)].results, again.results):
			s.markVarying(first[i%len(first)], again)
			if s.explains(o) {
				return true
			}
		}
	}
	return false
}

// markVarying notes the operations whose results differ between two equal sequential runs.
func (s *specification) markVarying(a, b outcome) {
	for i, call := range s.p.Calls() {
		if !s.varies[i] && a.results[i] != b.results[i] {
			s.c.rareOperations = appendNew(s.c.rareOperations, call.Operation)
		}
	}
	s.exemptRareResults()
}

// exemptRareResults leaves the operations with rare random results out of the comparison.
func (s *specification) exemptRareResults() {
	for i, call := range s.p.Calls() {
		s.varies[i] = s.varies[i] || slices.Contains(s.c.rareOperations, call.Operation)
	}
}
