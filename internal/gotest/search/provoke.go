package search

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/evidence"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/provoke"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The aimed rate of a failure is measured in batches, so that it does not depend on the number of cores.
const (
	aimedBatch     = 24
	maxAimedRuns   = 20 * aimedBatch
	enoughProvoked = 8 // More failures would save verify few runs.
)

// provoke measures, within a time, how often aimed runs have a failure that was reduced. The faults of a cluster and
// the programs of ops.Check belong to no line of source, so their failures get no such rate.
func (r *reducer) provoke(e explain.Explanation, limit time.Duration) (p evidence.Provocation) {
	t, failing := e.Test, e.Account.Run
	if t.Programs || t.Cluster || t.With != nil || !failing.Ran || failing.Nodes > 0 {
		return p
	}
	var ok bool
	if p.Aims, ok = provoke.AimsOf(t.Package, failing); !ok {
		return p
	}
	for scope := range evidence.Scopes {
		planner, ok := provoke.NewPlanner(t.Package, p.Aims, scope, e.File.Choices)
		if ok && (scope == evidence.AtLines || len(p.Aims) > 0) {
			p.Rates[scope] = r.measure(e, planner, limit/time.Duration(evidence.Scopes))
		}
	}
	return p
}

func (r *reducer) measure(e explain.Explanation, planner provoke.Planner, limit time.Duration) (rate evidence.Rate) {
	e.Test.Plans = &run.Plans{Continues: true}
	c := Campaign{
		Seeds: aimedBatch, Parallel: r.env.Parallel, Planner: planner.Plan,
		LongDelays: explain.NeedsLongDelays(e.Cause, e.File.Choices) && r.env.LongDelays,
		Each: func(ran explore.Ran) {
			rate.Runs++
			if f := ran.Outcome.Failure; f != nil && f.Key == e.Cause.Key {
				rate.Failed++
			}
		},
	}
	for until := time.Now().Add(limit); rate.Failed < enoughProvoked && rate.Runs < maxAimedRuns; {
		c.Base, c.For = explore.SeedAt(^r.env.Base, 1+rate.Runs), time.Until(until)
		if c.For <= 0 || r.env.ctx.Err() != nil {
			break
		}
		reports, err := c.Explore(r.env.ctx, []Searched{{Test: e.Test}})
		if err != nil || reports[0].Diverged != nil {
			return evidence.Rate{}
		}
	}
	return rate
}
