package search

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A Goal describes a failure that a test is known to have under go test. It is a pure function that classifies a
// failure, which may not be shrunk yet. longDelay says that its run is known to have needed Guidance.LongDelays.
type Goal func(f explain.Finding, longDelay bool) Relevance

// Relevance is what a failure means for a Goal.
type Relevance int

// The degrees of relevance.
const (
	Unrelated Relevance = iota // The failure is reported, and the search continues.
	Wanted                     // The failure is reported, and ends the search of its test.
	Masking                    // a failure that hides the wanted one; its runs are set aside, also during shrinking
	Timeout                    // A correct test has it after a long delay, so its runs are set aside.
)

// Uncounted is a failure that is Masking or a Timeout.
type Uncounted struct {
	Relevance    Relevance
	Key, Message string
}

// maxUncounted bounds Result.Uncounted. The account has all runs.
const maxUncounted = 100

// classify returns the relevance of a failure, and notes it for the result if it does not count. Runs call it
// concurrently.
func (e *env) classify(f explain.Finding, longDelay bool) Relevance {
	if e.Goal == nil {
		return Unrelated
	}
	is := e.Goal(f, longDelay)
	e.mu.Lock()
	defer e.mu.Unlock()
	isNoted := slices.ContainsFunc(e.uncounted, func(u Uncounted) bool { return u.Relevance == is && u.Key == f.Key })
	if (is == Masking || is == Timeout) && !isNoted && len(e.uncounted) < maxUncounted {
		e.uncounted = append(e.uncounted, Uncounted{is, f.Key, f.Message})
	}
	return is
}

// dismisses reports whether a recorded failure is a Timeout.
func (e *env) dismisses(test run.Test, found explore.Found) bool {
	cause, choices := found.Outcome.Failure, found.File.Choices
	return explain.NeedsLongDelays(cause, choices) && e.classify(findingOf(test, cause, choices), true) == Timeout
}
