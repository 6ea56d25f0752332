package shrink

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Limits of failCalmly. It applies only to failures with more than calmAbove delays and ranks.
const (
	calmRuns  = 400
	calmAbove = 12
)

// failCalmly searches for the same failure in runs in which no task and no message is delayed. If a fault has to meet a
// certain state of the program, the failure hardly shrinks, because each removed delay shifts what follows. But the
// delays are not its cause: other random numbers bring about the same coincidence.
//
// All runs keep the configuration, and every second one keeps the faults. Other failures do need their delays, so the
// search leaves half of the time to the later stages.
func (s *search) failCalmly() bool {
	environment := s.best.where(entry.isEnvironment)
	seeds := s.best.where(func(e entry) bool { return e.stream.kind == seed })
	if len(s.best)-len(environment)-len(seeds) <= calmAbove || !slices.ContainsFunc(environment, entry.isOfNemesis) {
		return false
	}
	for first := 1; first <= calmRuns && !s.HalfSpent(s.runs); first += s.Parallel {
		var choosers []choice.Chooser
		for n := first; n < first+s.Parallel && n <= calmRuns; n++ {
			choosers = append(choosers, calm{newPlayer(environment), s.Fresh(n), n%2 == 0 || len(seeds) == 0})
		}
		if s.firstSmaller(choosers) {
			return true
		}
	}
	return false
}

// isOfNemesis reports whether the choice is about a fault that World.Inject has drawn.
func (e entry) isOfNemesis() bool {
	return e.stream.kind == fault && strings.Contains(e.stream.name, "nemesis")
}

// calm draws seeds, and perhaps faults. It answers all other questions from a schedule.
type calm struct {
	kept, random choice.Chooser
	drawsFaults  bool
}

// Choose implements choice.Chooser.
func (c calm) Choose(question choice.Choice) int {
	if question.Kind == choice.Seed || question.Kind == choice.Fault && c.drawsFaults {
		return c.random.Choose(question)
	}
	return c.kept.Choose(question)
}
