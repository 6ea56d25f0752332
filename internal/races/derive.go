package races

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// prober is the run.Harness that tries the candidates of a journey.Derivation.
type prober struct {
	*suite
	candidates []journey.Group
}

// Start implements run.Harness.
func (p prober) Start(ctx context.Context, t run.Test, r overlay.Run, o run.Options) (run.Result, error) {
	r.Env = append(r.Env, journey.Variable(p.candidates...))
	return p.start(ctx, t, r, o, journey.Probing)
}

// withDerived puts the derived groups that the service accepts after the copies of their steps. That takes a start for
// each step, so it leaves out the groups that the search does not select.
func (s *suite) withDerived(ctx context.Context, b *search.Build, plan journey.Plan) []journey.Group {
	selects := func(pattern string, g journey.Group) bool { return gotest.Select(pattern, []string{g.Name()}) != nil }
	for _, d := range plan.Derivations {
		d.Candidates = slices.DeleteFunc(d.Candidates, func(g journey.Group) bool {
			return !selects(b.Config().Pattern, g) || b.Config().Without != "" && selects(b.Config().Without, g)
		})
		if len(d.Candidates) == 0 {
			continue
		}
		first := d.Candidates[0]
		test := b.Test(b.Packages[0], first.Name())
		test.Harness, test.Timeout, test.Args = prober{s, d.Candidates}, maxJourneyTime, nil
		r, _ := test.Run(ctx, run.Options{}) // A variant that ends the run is not accepted.
		at := slices.IndexFunc(plan.Groups, func(g journey.Group) bool {
			return g.AreCopies() && g.Steps[0] == first.Steps[0]
		})
		for _, entry := range r.Records.All(records.Mark) {
			var g journey.Group
			if json.Unmarshal([]byte(entry.Text), &g) == nil {
				plan.Groups = slices.Insert(plan.Groups, at+1, g)
				delete(d.Advice, g.Name())
			}
		}
		for _, g := range d.Candidates {
			if advice, ok := d.Advice[g.Name()]; ok {
				s.advice = appendNew(s.advice, []string{"note: " + advice + "\n"})
			}
		}
	}
	return plan.Groups
}
