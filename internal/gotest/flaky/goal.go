package flaky

import (
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
)

// A goal is the failure that one search looks for.
type goal struct {
	Target
	phase phase
	// excusesTimeouts says that the search has longer delays than a busy machine, and the user has not asked for them.
	// They fail any test with a timeout, so a failure counts only if the log shows it, or if Go reports a fault.
	excusesTimeouts bool
}

// wants is search.Config.Wanted.
func (g goal) wants(f explain.Finding) bool {
	switch g.phase {
	case otherMessage:
		return g.hasOtherMessage(f)
	case raceCheck:
		return needsNoTiming(f) && !g.postpones(f)
	default:
		return g.isWanted(f) && !g.postpones(f)
	}
}

// postpones is search.Config.Postpones.
func (g goal) postpones(f explain.Finding) bool {
	if g.phase == raceCheck {
		return verdict.SymptomOf(causeOf(f)) != verdict.DataRace
	}
	return g.phase != otherMessage && g.hasOtherMessage(f)
}

// mayBeTimeout is search.Config.MayBeTimeout.
func (g goal) mayBeTimeout(f explain.Finding) bool {
	return g.excusesTimeouts && !g.matches(f) && !g.resembles(f) && !run.IsFault(causeOf(f))
}
