package run

import (
	"cmp"
	"sync"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/guide"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Plans has the plans that a search has made for the seeds of a test, so that a run can be repeated by its seed while
// its failure is recorded and shrunk. It is safe for concurrent use.
type Plans struct {
	// Continues says that an earlier search of the test has had the first seeds, which vary its start.
	Continues bool

	mu     sync.Mutex
	bySeed map[uint64]guide.Plan // The key is the seed of the schedule. Blind runs have no entry.
	early  []uint64              // see noteSeed
	failed map[string]failedRuns // by key
}

// failedRuns counts the runs with one failure, and has the simplest of them.
type failedRuns struct{ count, choices, index int }

// keptFailures is the number of runs with one failure whose plans are kept in any case.
const keptFailures = 256

// Ended removes the plan of a run unless it may be repeated: a report uses the first failing runs, and the simplest.
func (p *Plans) Ended(ran explore.Ran) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if failure := ran.Outcome.Failure; failure != nil {
		if p.failed == nil {
			p.failed = map[string]failedRuns{}
		}
		f := p.failed[failure.Key]
		simplest := f.count == 0 || cmp.Or(ran.Outcome.NonDefault-f.choices, ran.Index-f.index) < 0
		if simplest {
			f.choices, f.index = ran.Outcome.NonDefault, ran.Index
		}
		f.count++
		p.failed[failure.Key] = f
		if simplest || f.count <= keptFailures {
			return
		}
	}
	delete(p.bySeed, ScheduleSeed(ran.Seed))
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
