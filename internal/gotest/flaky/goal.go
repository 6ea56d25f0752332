package flaky

import (
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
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

// relevance is a search.Goal.
func (g goal) relevance(f explain.Finding, longDelay bool) search.Relevance {
	masks, isWanted := g.hasOtherMessage(f), g.isWanted(f)
	switch g.phase {
	case otherMessage:
		masks, isWanted = false, masks
	case raceCheck:
		masks, isWanted = verdict.SymptomOf(causeOf(f)) != verdict.DataRace, needsNoTiming(f)
	default:
	}
	switch {
	case longDelay && g.excusesTimeouts && !g.matches(f) && !g.resembles(f) && !run.IsFault(causeOf(f)):
		return search.Timeout
	case masks:
		return search.Masking
	case isWanted:
		return search.Wanted
	}
	return search.Unrelated
}
