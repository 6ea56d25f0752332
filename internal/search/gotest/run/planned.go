package run

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Planned is a run of a search, with the plan (its seed, delays and faults) that repeats it. The seed alone may not be
// enough to repeat it.
type Planned struct {
	Test Test
	Plan planner.Plan
	explore.Ran
}

// twinEvery says that one run in this many, beginning with the first, is made twice to check determinism.
const twinEvery = 64

// Make executes the run and sets its Outcome. diverged is set if the run was executed twice, with different traces.
//
// The result comes from the first execution. Its field Replaced also counts the later executions that have failed, or
// may have failed, although the first has not. These executions are set aside.
func (p *Planned) Make(ctx context.Context) (r Result, diverged *explore.Divergence) {
	body := p.Test.body(ctx, p, func(made Result) {
		if r.Took == 0 {
			r = made
		} else if made.Failure != nil && r.Failure == nil {
			r.Replaced = r.Replaced.Plus(made.accountAsSetAside(made.whyUnrepeated()))
		} else if made.Replaced.Doubts() != "" && r.Replaced.Doubts() == "" {
			r.Replaced = r.Replaced.Plus(made.Replaced)
		}
	})
	p.Outcome = body(choice.NewSeeded(p.Seed), false)
	// Skip the determinism check for a failing run of a cluster: such runs are the most expensive, and Record repeats a
	// new failure anyway.
	if r.TimedOut || p.Index%twinEvery != 0 || p.Test.Inexact || p.Test.Cluster && p.Outcome.Failure != nil ||
		p.Test.IsHalted() {
		return r, nil
	}
	calls := 0
	diverged = p.explore(func(chooser choice.Chooser, keep bool) explore.Outcome {
		calls++
		if calls == 1 {
			return p.Outcome
		}
		return body(chooser, keep)
	}, 1).Diverged
	return r, diverged
}

// Record repeats a run that has failed, and records its choices.
func (p Planned) Record(ctx context.Context) explore.Found {
	body := p.Test.body(ctx, &p, func(Result) {})
	var repeated *explore.Outcome
	found := p.explore(func(chooser choice.Chooser, keep bool) explore.Outcome {
		if !keep || p.Test.IsHalted() { // The campaign's first run is the one that Make has already made.
			return p.Outcome
		}
		// The campaign repeats a run to explain a difference, which is pointless for an inexact test.
		if repeated == nil || !p.Test.Inexact {
			repeated = new(body(chooser, keep))
		}
		return *repeated
	}, -1).Found[0]
	found.Index = p.Index
	return found
}

// explore runs a campaign that consists of only this run, to reuse the campaign's determinism check and its recording
// of failures.
func (p *Planned) explore(body explore.Body, twinEvery int) explore.Report {
	reports, _ := explore.Campaign{ // The campaign is valid.
		Scenarios: []explore.Scenario{{Name: p.Scenario, Body: body}}, Base: p.Seed, Seeds: 1, Parallel: 1,
		TwinEvery: twinEvery, Each: func(ran explore.Ran) { p.Outcome = ran.Outcome },
	}.Explore(context.Background())
	return reports[0]
}

// applyTo returns the options with which a run follows the plan. onChoice is called with each choice that the plan does
// not leave at its default.
func (p *Planned) applyTo(o Options, onChoice func(choice.Choice, int)) Options {
	plan := p.Plan
	// The nodes of a cluster have many points, and recording them is costly. So a run of a cluster records them only if
	// the planner may add delays to it: if it has no random delays (Quiet) and no aimed faults. A Final plan never
	// needs them, because the planner learns nothing from its run.
	o.recordVisits = !o.Describe && !plan.Final() && (!p.Test.Cluster || plan.Quiet && len(plan.Aims) == 0)
	if !plan.IsSeedOnly() || plan.Seed != p.Seed {
		o.Chooser, o.schedule, o.mutated = plannedChooser{plan, onChoice}, scheduleOf(plan), !plan.IsSeedOnly()
		o.Describe, o.targets = o.Describe || plan.NeedsEvents(), plan.Targets
	}
	return o
}

// plannedChooser takes each choice from a plan, and passes it to the run's chooser for recording. A failure file can
// then be replayed without the plan.
type plannedChooser struct {
	plan     planner.Plan
	onChoice func(choice.Choice, int)
}

func (p plannedChooser) Choose(c choice.Choice) int {
	answer := p.plan.Choose(c)
	if answer != 0 {
		p.onChoice(c, answer)
	}
	return answer
}

// scheduleOf returns the delays and the holds of a plan.
func scheduleOf(plan planner.Plan) *choice.Schedule {
	schedule := &choice.Schedule{Seed: plan.DelaySeed(), Answers: map[string]int{}}
	for _, d := range plan.Delays {
		schedule.Answers[gotest.ChoiceOf(overlay.Delay(d)).Key()] = int(d.Kind)
	}
	for _, h := range plan.Holds {
		h.AddTo(schedule.Answers)
	}
	return schedule
}
