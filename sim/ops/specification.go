package ops

import (
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
)

// moreSequentialRuns is how often each sequential order of a program's calls is run for a Specification, the list of
// the results that these calls may have.
const moreSequentialRuns = 10

// specifySteps bounds the scheduler steps of the repeated sequential runs of a test that --types has generated. It is
// enough for a few hundred runs.
const specifySteps = 20_000

// specifyPlain reports the sequential results of a program (a generated set of calls). They become the expected results
// of a plain Go test that does not import this package. It reports twice, because the last runs, which vary the time
// between the calls, add results but may crash the process.
func (c *checker) specifyPlain(p program.Program, report func(program.Specification)) {
	found := program.Specification{File: c.file, Line: c.line}
	for _, o := range c.operations {
		found.Operations = append(found.Operations, o.key)
	}
	c.separator = "\x00"
	s, ok := c.specificationOf(p)
	if !ok {
		found.Problem = "its calls cannot be made one after the other"
		report(found)
		return
	}
	if c.isGenerated() { // Goroutines that poll would use up the steps of the process.
		c.budget.until = records.Steps() + specifySteps
	}
	s.findVarying() // finds the calls whose results differ between equal sequential runs
	found.Varies = s.varies
	report(c.described(found, s))
	for i := range moreSequentialRuns {
		for _, order := range s.orders {
			// A mode says how much time passes between the calls; modes is their number. Only runs that end normally
			// count.
			if more := c.sequential(s.p, order, sequentialMode(i)%modes); more.end == ended {
				s.add(more, order)
			}
		}
	}
	report(c.described(found, s))
}

// described returns found, completed with the results of the sequential runs in s.
func (c *checker) described(found program.Specification, s *specification) program.Specification {
	found.Left = s.left // the most goroutines that a run leaves behind
	for _, run := range s.runs {
		found.Active = found.Active || run.startedGoroutines // whether the type under test starts goroutines
		if !run.waited {                                     // otherwise the duration includes waiting for a later call
			found.Took = max(found.Took, run.longest)
		}
		var results [][]string
		for _, r := range run.results {
			var values []string
			switch r.State {
			case returned:
				values = strings.Split(r.Text, c.separator)
			case notMade:
				values = []string{}
			}
			results = append(results, values)
		}
		found.Possible = append(found.Possible, results)
	}
	return found
}
