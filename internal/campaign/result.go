package campaign

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Result is a whole campaign.
type Result struct {
	Base      uint64
	Strategy  string
	Took      time.Duration // real time of all runs, without shrinking
	Scenarios []Scenario
	Rare      []string // points at which rare branches may be taken
	// Unreadable has an error for each kept failure file that could not be replayed. Its failure may still exist,
	// so the campaign has failed.
	Unreadable []error
}

// reports returns the reports of all scenarios.
func (r Result) reports() []explore.Report {
	var all []explore.Report
	for _, s := range r.Scenarios {
		all = append(all, s.Report)
	}
	return all
}

// Scenario is the result of one scenario.
type Scenario struct {
	explore.Report
	Demands  explore.Demands
	Failures []Failure
}

// Failure is one cause.
type Failure struct {
	Cause explore.Failure
	Times int    // runs of the campaign that failed with it; 0 if only its replayed file did
	Known bool   // its file existed before the campaign
	File  string // the smallest failure file; empty if none could be written
	Story string // the report, as text

	Replay string // the command that replays File; by default "windtunnel replay FILE"

	Annotated bool // Annotate has written it
}

func (f Failure) replayCommand() string { return cmp.Or(f.Replay, "windtunnel replay "+f.File) }

// sums returns the sums over all scenarios. failures counts causes and everything else that makes the campaign
// fail: a seed with two traces, histories that could not be checked in time, kept files that could not be replayed.
func (r Result) sums() (runs int, virtual time.Duration, failures int) {
	failures = len(r.Unreadable)
	for _, s := range r.Scenarios {
		runs, virtual, failures = runs+s.Runs, virtual+s.Virtual, failures+s.failures()
	}
	return runs, virtual, failures
}

func (s Scenario) failures() int {
	failures := len(s.Failures)
	if s.Diverged != nil {
		failures++
	}
	if len(s.Unknown) > 0 {
		failures++
	}
	return failures
}

// Failed reports whether anything failed, known failures included.
func (r Result) Failed() bool {
	_, _, failures := r.sums()
	return failures > 0
}

// faults returns how many faults were injected, and how many of them had an effect.
func (s Scenario) faults() (injected, effective uint64) {
	for _, f := range s.Faults {
		injected, effective = injected+f.Injected, effective+f.Biting
	}
	return injected, effective
}

// Causes groups failures by cause, in the order of the first failure of each.
func Causes(found []explore.Found) [][]explore.Found {
	var causes [][]explore.Found
	for _, f := range found {
		at := slices.IndexFunc(causes, func(same []explore.Found) bool {
			return same[0].Outcome.Failure.Same(f.Outcome.Failure)
		})
		if at < 0 {
			causes = append(causes, []explore.Found{f})
			continue
		}
		causes[at] = append(causes[at], f)
	}
	return causes
}
