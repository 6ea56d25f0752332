package lines

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/internal/frames"
	"github.com/windtunnel/windtunnel/sim/story/internal/race"
	"github.com/windtunnel/windtunnel/sim/trace"
)

const (
	maxSuspects  = 8
	maxInStep    = 2
	suspectDepth = 3
	// maxCauses bounds the chain of causes of a failure. The whole chain goes back to the start of the run.
	maxCauses = 16
	// maxCauseAge ends the chain at a long sleep, which says little about what follows it.
	maxCauseAge = 3 * time.Second
)

// suspect is an action of a failing run that passing runs lack, or that has led to the failure.
type suspect struct {
	trace.Site
	index   int // in Outcome.Sites
	passing int // how many of the passing runs have the same action
	isCause bool
}

// suspects ranks the actions of a failing run as spectrum-based fault localization does: by how few passing runs have
// them. It returns the best ones in the order of the run.
func suspects(o explore.Outcome, passing [][]trace.Site) []suspect {
	known, runsWith := paths{}, map[action]int{}
	for _, sites := range passing {
		has := map[action]bool{}
		for _, s := range sites {
			has[known.actionOf(s)] = true
		}
		for a := range has {
			runsWith[a]++
		}
	}
	causes := causingSteps(o.Trace)
	var all []suspect
	for i, s := range o.Sites {
		if s.Fact == "" || known.of(s) == "" {
			continue
		}
		found := suspect{s, i, runsWith[known.actionOf(s)], !isNoticedLate(o.Failure) && causes[s.Step]}
		if found.isCause || found.passing < len(passing) {
			all = append(all, found)
		}
	}
	if !isNoticedLate(o.Failure) { // A wrong value is close to its cause. A hang is noticed long after it.
		slices.Reverse(all)
	}
	slices.SortStableFunc(all, func(a, b suspect) int { return a.rank(len(passing)) - b.rank(len(passing)) })
	var best []suspect
	inStep := map[uint64]int{}
	for _, s := range all {
		isSame := func(other suspect) bool { return known.of(other.Site) == known.of(s.Site) }
		if len(best) < maxSuspects && inStep[s.Step] < maxInStep && !slices.ContainsFunc(best, isSame) {
			inStep[s.Step]++
			best = append(best, s)
		}
	}
	slices.SortFunc(best, func(a, b suspect) int { return cmp.Compare(a.index, b.index) })
	return best
}

// rank is lower for a likelier suspect. To be a cause counts as much as to be absent from half of the passing runs.
func (s suspect) rank(runs int) int {
	if s.isCause {
		return 2*s.passing - runs
	}
	return 2 * s.passing
}

// causingSteps returns the steps of the last events in the chain of causes of a failure.
func causingSteps(events []trace.Event) map[uint64]bool {
	steps := map[uint64]bool{}
	var effect trace.Event
	for _, e := range slices.Backward(events) {
		isCause := effect.Cause != 0 && e.ID == effect.Cause && effect.At-e.At <= maxCauseAge
		if len(steps) == 0 && e.Kind == trace.Fail || isCause && len(steps) < maxCauses {
			steps[e.Step], effect = true, e
		}
	}
	return steps
}

// action is the same for two sites at which the same lines do the same to different things.
type action struct{ lines, form string }

// paths caches the lines of stacks. Equal stacks of one run share their memory.
type paths map[*uintptr]string

// of returns the innermost lines of a site, or "" if it has none in the code under test.
func (p paths) of(s trace.Site) string {
	if len(s.Stack) == 0 {
		return ""
	}
	text, known := p[&s.Stack[0]]
	if !known {
		for _, line := range frames.UnderTest(s.Stack, suspectDepth) {
			text += fmt.Sprint(line.File, line.Number)
		}
		p[&s.Stack[0]] = text
	}
	return text
}

func (p paths) actionOf(s trace.Site) action { return action{p.of(s), race.Form(s.Fact)} }
