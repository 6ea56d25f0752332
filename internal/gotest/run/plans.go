package run

import (
	"sync"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/guide"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Plans has the plans that a search has made for the seeds of a test, so that a run can be repeated by its seed while
// its failure is recorded and shrunk. It is safe for concurrent use.
type Plans struct {
	mu     sync.Mutex
	bySeed map[uint64]guide.Plan // The key is the seed of the schedule. Blind runs have no entry.
	early  []uint64              // see noteSeed
}

// ScheduleSeed returns the seed of the schedule that a run of a campaign has.
func ScheduleSeed(seed uint64) uint64 { return guide.Plan{Seed: seed}.DelaySeed() }

// Add stores the plan for the run of a seed.
func (p *Plans) Add(seed uint64, plan guide.Plan) {
	p.noteSeed(chooseSeed(plan))
	if plan.Blind() && plan.Seed == seed {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bySeed == nil {
		p.bySeed = map[uint64]guide.Plan{}
	}
	p.bySeed[ScheduleSeed(seed)] = plan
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
	_, ok := p.of(choice.Schedule{Seed: ScheduleSeed(seed)})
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
		schedule.Answers[gotest.ChoiceOf(overlay.Delay(d)).Key()] = int(d.Kind)
	}
	return schedule
}
