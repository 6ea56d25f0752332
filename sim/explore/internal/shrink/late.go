package shrink

import (
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore/internal/steps"
)

// These are the limits of failLate. It tries lateSeeds seeds for each step at which the random choices begin. It
// applies only to failures with more than largeAbove choices, because smaller failures shrink quickly without it.
const (
	lateSeeds  = 10
	largeAbove = 256
)

// failLate searches for the same failure in runs that make default choices until shortly before the failing
// step, and random ones from there. If a failure depends on a coincidence of two things, removing any choice of
// the recorded schedule shifts everything that follows, so it hardly shrinks. But it may also happen in a
// default run with only a few late choices. Faults and configuration are kept.
func (s *search) failLate() {
	environment := s.best.where(entry.isConfigOrFault)
	for _, percent := range [...]uint64{98, 95, 90, 80, 60} {
		for first := 1; first <= lateSeeds; first += s.Parallel {
			if len(s.best) <= largeAbove || s.isBudgetSpent() {
				return
			}
			if s.randomAfter(s.Step*percent/100, environment, first) {
				return
			}
		}
	}
}

// randomAfter runs a few seeds concurrently, which decide everything after a step except the environment: the faults
// and the configuration. It accepts the first run that fails with fewer choices than the best so far.
func (s *search) randomAfter(step uint64, environment schedule, first int) bool {
	choosers := make([]choice.Chooser, min(s.Parallel, lateSeeds-first+1))
	fixed := environment.byKey()
	for i := range choosers {
		// Each chooser replays the environment. It makes default choices until the step, and then random ones from
		// s.Fresh.
		choosers[i] = steps.NewSwitch(choice.NewReplayer(fixed, nil), step, choice.NewReplayer(fixed, s.Fresh(first+i)))
	}
	found, ok := s.firstSmaller(choosers, len(s.best))
	if ok {
		s.accept(found)
	}
	return ok
}
