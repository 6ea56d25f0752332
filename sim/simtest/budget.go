package simtest

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Scenario is a named body, and becomes a subtest of Budget.
type Scenario struct {
	Name string // used in failure files and as the name of the subtest, so avoid spaces
	Body func(r *check.Run)
	// Sometimes and Faults are used as in Options.
	Sometimes []string
	Faults    []sim.FaultKind
}

// Budget distributes Options.For evenly over the scenarios that -run selects, one seed at a time, using all
// cores. Each scenario gets at least Options.AtLeast runs, and is a subtest. Options.Scenario, Sometimes and
// Faults are ignored: each scenario has its own. If the whole suite runs, the demands of the scenarios must be
// met, and all scenarios together must meet Options.Rare, for which the calling test fails. If -run or a flag
// selects only a part, the results are only logged.
//
// Budget returns one report per selected scenario, in order. Failures are reported in the subtests, which end
// after the calling test function has returned.
func Budget(t *testing.T, o Options, scenarios []Scenario) []explore.Report {
	t.Helper()
	narrowed := o.narrowed()
	o, err := o.resolve(t)
	if err != nil {
		t.Fatal(err)
	}
	s, hasSearched := newSuite(o), false
	// Only go test knows which subtests -run selects, so each selected one registers itself and then pauses, as a
	// parallel test does, until the caller has returned. By then the findings that it reports are available.
	for _, scenario := range scenarios {
		t.Run(scenario.Name, func(t *testing.T) {
			m := s.add(t.Name(), scenario)
			t.Parallel()
			if hasSearched {
				m.reportTo(t)
			}
		})
	}
	s.whole = len(s.members) == len(scenarios) && !narrowed
	hasSearched = s.run(t)
	if !hasSearched {
		return nil
	}
	return s.reports()
}
