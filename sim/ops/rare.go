package ops

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// These bound the sequential runs that look for a rare result. A search has thousands of concurrent runs, so it meets
// results that the hundreds of explainsAfterMoreRuns miss.
const (
	maxRareRuns = 10_000
	maxRareTime = 2 * time.Second // real time
)

// isRareResult reports whether a finding needs no concurrency, because an operation has a rare random result. Under the
// seeded scheduler, further runs would change the traces of recorded failures.
func (s *specification) isRareResult(kind program.Kind, o outcome) bool {
	if kind != program.WrongResult || s.c.seeded {
		return false
	}
	if len(s.p.Beside) == 1 { // This run is a sequential order.
		return true
	}
	if s.c.reducing { // The original finding has had this control.
		return false
	}
	first, started := make([]outcome, len(s.orders)), time.Now()
	for i := 0; i < maxRareRuns && time.Since(started) < maxRareTime; i++ {
		again := s.c.sequential(s.p, s.orders[i%len(first)], atRest)
		switch {
		case again.end != ended, again.active:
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
			s.c.rare = appendNew(s.c.rare, call.Operation)
			s.c.runs.AddGap("the results of "+s.c.operation(call.Operation).name+", which vary in rare cases",
				uncomparedRemedy)
		}
	}
	s.exemptRare()
}

// exemptRare leaves the operations with rare random results out of the comparison.
func (s *specification) exemptRare() {
	for i, call := range s.p.Calls() {
		s.varies[i] = s.varies[i] || slices.Contains(s.c.rare, call.Operation)
	}
}
