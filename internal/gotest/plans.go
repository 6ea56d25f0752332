package gotest

import (
	"context"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/gotest/guide"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Plans has the plans that a search has made for the seeds of a test, so that a run can be repeated by its seed while
// its failure is recorded and shrunk. It is safe for concurrent use.
type Plans struct {
	mu     sync.Mutex
	bySeed map[uint64]guide.Plan // by the seed of their schedule; without those that are the blind run of the seed
}

// scheduleSeed returns the seed of the schedule that a run of a campaign has.
func scheduleSeed(seed uint64) uint64 { return guide.Plan{Seed: seed}.DelaySeed() }

func (p *Plans) add(seed uint64, plan guide.Plan) {
	if plan.Blind() && plan.Seed == seed {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bySeed == nil {
		p.bySeed = map[uint64]guide.Plan{}
	}
	p.bySeed[scheduleSeed(seed)] = plan
}

// of returns the plan that replaces a schedule. It is not ok if there is none.
func (p *Plans) of(schedule choice.Schedule) (plan guide.Plan, ok bool) {
	if p == nil || schedule.Answers != nil {
		return plan, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	plan, ok = p.bySeed[schedule.Seed]
	return plan, ok
}

// Has reports whether the run of a seed was planned from earlier runs. The seed alone does not repeat it then.
func (p *Plans) Has(seed uint64) bool {
	_, ok := p.of(choice.Schedule{Seed: scheduleSeed(seed)})
	return ok
}

// plannedChooser answers by a plan, and tells the chooser of the run: a failure file then needs no plan.
type plannedChooser struct {
	plan     guide.Plan
	answered func(choice.Choice, int)
}

func (p plannedChooser) Choose(c choice.Choice) int {
	answer := p.plan.Choose(c)
	if answer != 0 {
		p.answered(c, answer)
	}
	return answer
}

// scheduleOf returns the delays of a plan.
func scheduleOf(plan guide.Plan) choice.Schedule {
	schedule := choice.Schedule{Seed: plan.DelaySeed(), Answers: map[string]int{}}
	for _, d := range plan.Delays {
		schedule.Answers[choiceOf(overlay.Delay(d)).Key()] = int(d.Kind)
	}
	return schedule
}

// ran is a run of a search that has ended.
type ran struct {
	seed     uint64 // of the schedule that the campaign has asked for
	result   overlay.Result
	triggers []nodes.Trigger
	took     time.Duration // of real time
}

// runPlanned runs the test once, by the plan for a schedule if it has one, and tells the search.
func (t Test) runPlanned(
	ctx context.Context, chooser choice.Chooser, schedule choice.Schedule, answered func(choice.Choice, int), keep bool,
) (overlay.Result, error) {
	r := ran{seed: schedule.Seed}
	plan, planned := t.Plans.of(schedule)
	if planned {
		chooser, schedule = plannedChooser{plan, answered}, scheduleOf(plan)
	}
	if t.saw == nil {
		return t.run(ctx, chooser, schedule, keep)
	}
	// The nodes of a cluster have many points: only the runs that delays are added to pay for recording them.
	t.visits = !keep && (!t.Cluster || plan.Quiet && len(plan.Aims) == 0)
	t.watched = &r
	var err error
	r.result, err = t.run(ctx, chooser, schedule, keep)
	t.saw(r)
	return r.result, err
}
