package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
)

// pair returns the coverage state of a run in which a class of faults has coincided with a feature, an action or
// another class of faults.
func pair[T feature | userAction | faultName](with T, class faultName) string {
	return string(with) + " met " + string(class)
}

// pairedFeatures returns the features (properties of a cluster, a job or a user that a run may draw) that can be
// combined with every class of faults.
func pairedFeatures() []feature {
	// These three describe the target or the job: the target is slow at first, a step stops being reached, or the job
	// strictly limits how late the load generator may send.
	all := append(features(), feature(coldStart), feature(deadStep), feature(strictDelay))
	return slices.DeleteFunc(all, func(f feature) bool { return f == noLedger })
}

// allPairs returns the pairs that a complete suite must reach.
func allPairs() (pairs []string) {
	for i, class := range faultClasses() {
		for _, f := range pairedFeatures() {
			pairs = append(pairs, pair(f, class))
		}
		for _, a := range []userAction{setsRate, pausesBriefly, pausesForGood, interrupts, cancels, aborts} {
			pairs = append(pairs, pair(a, class))
		}
		for _, other := range faultClasses()[:i] {
			pairs = append(pairs, pair(other, class))
		}
	}
	return pairs
}

// recordPairCoverage records the pairs that have occurred in the run. An action is paired only with the faults that
// were near it in time.
func (u *userRun) recordPairCoverage() {
	classes := faultClasses()
	for _, o := range u.history.outages {
		for _, f := range pairedFeatures() {
			if u.plan.has[f] {
				u.stage.Run.Reached(pair(f, o.class))
			}
		}
		for _, a := range u.acted {
			if a.at > o.From-2*time.Second && a.at < o.Until+recoveryTime {
				u.stage.Run.Reached(pair(a.what, o.class))
			}
		}
		for _, other := range u.history.outages {
			if slices.Index(classes, other.class) < slices.Index(classes, o.class) {
				u.stage.Run.Reached(pair(other.class, o.class))
			}
		}
	}
	if u.stage.audit.Mild { // the run had only faults that must not change any job's result
		u.stage.Run.Reached(wasMild)
	} else {
		u.stage.Run.Reached(exceededLimit)
	}
}

// recordEndCoverage records the coverage states that describe how the user's load test has ended. A run "could not be
// guarded" if it was cancelled because the thresholds that abort it could not be checked.
func (u *userRun) recordEndCoverage(end *outcome.Ending) {
	isDecided := u.exitCode == exitcode.OK || u.exitCode == exitcode.Failed
	for _, state := range []struct {
		name    string
		reached bool
	}{
		{"a run passed", u.exitCode == exitcode.OK}, {"a run failed", u.exitCode == exitcode.Failed},
		{"a run had no verdict", !isDecided && u.exitCode != exitcode.Cancelled},
		{"a verdict needed no window", isDecided && end.WarmUp > 0 && end.Result.Unwindowed.Sent() > 0},
		{"a result named a clock", len(end.Result.Clocks) > 0},
		{"a threshold aborted a run", end.Aborted != nil}, {"a run could not be guarded", end.Unguarded},
	} {
		if state.reached {
			u.stage.Run.Reached(state.name)
		}
	}
}
