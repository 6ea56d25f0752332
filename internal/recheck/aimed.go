package recheck

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings/settings"
	"github.com/windtunnel/windtunnel/internal/gotest/provoke"
)

// Aimed describes the new runs that have delays at the code at which the failure has needed them.
type Aimed struct {
	Places  []string      `json:"places,omitempty"` // none if the failure has needed no delay
	Before  settings.Rate `json:"before,omitzero"`  // the rate of such runs without the fix
	Runs    int           `json:"runs"`
	Decides bool          `json:"decides,omitempty"` // The confidence rests on these runs, not on the fresh ones.
}

// similarBeforeAimed is the number of similar schedules for a file with aims, whose runs do that job better.
const similarBeforeAimed = 10

// aim returns the kind of aimed runs of which a standard needs the fewest, among those whose code still exists. Of two
// equal ones, it is the wider. If there is none, no rate is known.
func (s *session) aim(standard Standard) (best provoke.Planner, aimed Aimed) {
	test, isTest := s.subject.(goTest)
	stored := settings.Read(s.File.Config).Provocation
	for scope := range settings.Scopes {
		rate := stored.Rates[scope]
		if !isTest || !rate.IsKnown() ||
			aimed.Before.IsKnown() && standard.needed(aimed.Before) < standard.needed(rate) {
			continue
		}
		if planner, ok := provoke.NewPlanner(test.engine.Package(), stored.Aims, scope, s.File.Choices); ok {
			best, aimed = planner, Aimed{Places: planner.Places, Before: rate}
		}
	}
	return best, aimed
}

// A demand is the number of runs of each kind that must pass.
type demand struct {
	aimed, fresh int
	restsOnAim   bool
}

func (d demand) runs() int { return d.aimed + d.fresh }

// searchesAgain is how many times as many fresh runs as a search has needed for the failure accompany the aimed ones.
const searchesAgain = 3

// demand lets the confidence rest on aimed runs if that saves half of the runs. Fresh runs cover more, so they
// decide if there have been enough of them.
func (o observed) demand() demand {
	d := demand{aimed: o.aimed.Runs, fresh: unratedRuns}
	if !o.before.IsKnown() {
		return d
	}
	d.fresh = o.needed(o.before)
	if !o.aimed.Before.IsKnown() {
		return d
	}
	aimed := demand{o.needed(o.aimed.Before), max(minRound, searchesAgain*o.before.Runs/o.before.Failed), true}
	if aimed.runs() <= d.fresh/2 && o.freshRuns() < d.fresh {
		return aimed
	}
	return demand{aimed: minRuns, fresh: d.fresh}
}

func (o observed) freshRuns() int { return o.search.runs() - o.aimed.Runs }

// spareRuns returns how many more fresh runs look for the same bug at other lines, if the confidence rests on aimed
// runs. A fix at one of two sites leaves such a bug, which is rarer.
func (o observed) spareRuns() int {
	d := o.demand()
	if !d.restsOnAim {
		return 0
	}
	return int(min(float64(o.needed(o.before)), o.Rarer*float64(d.fresh))) - o.freshRuns()
}

// describeCoverage says what a confidence that rests on the aimed ones among some runs is about.
func (a Aimed) describeCoverage(runs int) string {
	kind := "under the conditions of the failure"
	if len(a.Places) > 0 {
		kind = "with delays at " + strings.Join(a.Places, " and ")
	}
	return fmt.Sprintf("the confidence covers the %d runs %s; a bug that has moved elsewhere had only the other %d",
		a.Runs, kind, runs-a.Runs)
}
