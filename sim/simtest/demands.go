package simtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// demandsOf returns what the runs must reach between them.
func demandsOf(sometimes []string, faults []sim.FaultKind) explore.Demands {
	d := explore.Demands{Sometimes: sometimes}
	for _, kind := range faults {
		d.Faults = append(d.Faults, kind.String())
	}
	return d
}

// A scenario's demands are checked again after each round of additional schedules. Most are met after a few, so the
// first rounds are short; the later ones keep more cores busy.
const (
	shortRound  = 4
	shortRounds = 16
	longRound   = 16
)

// furtherRound returns the number of schedules of a round, and its TwinEvery, given that of the options. A campaign
// runs its first seeds twice by default, which would be half of a short round: only the first of these does.
func furtherRound(round, twinEvery int) (seeds, twins int) {
	switch {
	case round >= shortRounds:
		return longRound, twinEvery
	case round > 0 && twinEvery == 0:
		return shortRound, -1
	}
	return shortRound, twinEvery
}

// requireDemands runs additional schedules of scenarios with unmet demands, and fails those whose demands are still
// unmet. A slow or busy machine runs fewer schedules in the same time, and the verdict must not depend on the
// machine. Scenarios that failed are excluded: they ended before they could reach everything.
func (s suite) requireDemands(t *testing.T, strategy explore.Strategy, findings []finding) {
	t.Helper()
	for round, left := 0, s.options.Further; left > 0; round++ {
		var again []int
		for i := range s.scenarios {
			if len(s.unmet(findings, i)) > 0 {
				again = append(again, i)
			}
		}
		if len(again) == 0 {
			break
		}
		seeds, twins := furtherRound(round, s.options.TwinEvery)
		s.runFurther(t, again, explore.Campaign{
			Strategy: strategy, Base: furtherBase(s.options.Base, round), Seeds: min(left, seeds),
			Parallel: s.options.Parallel, TwinEvery: twins,
		}, findings)
		left -= seeds
	}
	for i := range s.scenarios {
		for _, what := range s.unmet(findings, i) {
			findings[i].failures = append(findings[i].failures, fmt.Sprintf("%s, in %d schedules: %s\n",
				s.scenarios[i].Name, findings[i].report.Runs, what))
		}
	}
}

// furtherBase returns a base seed whose seeds a campaign with the given base does not reach.
func furtherBase(base uint64, round int) uint64 { return explore.SeedAt(base, 1<<31-1-round) }

// unmet returns the unmet demands of a scenario, or nil if the scenario failed.
func (s suite) unmet(findings []finding, i int) []string {
	if len(findings[i].failures) > 0 {
		return nil
	}
	return s.demands[i].Unmet(findings[i].report)
}

// runFurther runs another campaign over some of the scenarios, and adds its results.
func (s suite) runFurther(t *testing.T, again []int, c explore.Campaign, findings []finding) {
	t.Helper()
	for _, i := range again {
		c.Scenarios = append(c.Scenarios, s.scenarios[i])
	}
	ctx, cancel := searchContext(t)
	defer cancel()
	reports, err := s.pipeline.Search(ctx, c, nil)
	if err != nil {
		t.Fatal(err)
	}
	for n, i := range again {
		findings[i].failures, findings[i].shrinking = s.failuresOf(t, i, reports[n])
		findings[i].report = findings[i].report.And(reports[n])
	}
}

func reportsOf(findings []finding) []explore.Report {
	reports := make([]explore.Report, len(findings))
	for i, f := range findings {
		reports[i] = f.report
	}
	return reports
}

// logDemands logs what the runs reached. It does so only under go test -v, because go test also prints the log
// of every failing test.
func (s suite) logDemands(t *testing.T, findings []finding) {
	t.Helper()
	if !testing.Verbose() {
		return
	}
	reports := reportsOf(findings)
	described := explore.DescribeDemands(reports, s.demands) + explore.DescribeRare(reports, s.options.Rare) +
		explore.DescribeSiteFaults(reports)
	if described != "" {
		t.Log("\n" + strings.TrimSuffix(described, "\n"))
	}
}
