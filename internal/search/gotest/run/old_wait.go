package run

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// setAsideOldTimeout handles a failure that may only come from a delay that outlasts an old wait: a timeout that the
// test already had before a fix. It sets the run aside if Test.OutlastsOldWait finds such a delay in it, and if the
// test passes in a control run whose delays let no timer fire. ok is false if the failure still counts.
func (t trial) setAsideOldTimeout() (_ trial, ok bool) {
	// A delay at point 0 is at the start of a goroutine. A Yield lasts only until no other goroutine can run.
	letsTimersFire := func(d overlay.Taken) bool { return d.Point != 0 && d.Kind > overlay.Yield }
	if t.test.OutlastsOldWait == nil || t.Nodes > 0 || t.PlaysPrograms || t.Failure.Blocked ||
		!slices.ContainsFunc(t.Delays, letsTimersFire) {
		return t, false
	}
	logged := t
	// Repeat the run with a log of its operations, which needs an empty Module.
	logged.process.Describe, logged.process.Operations, logged.process.Module = true, true, ""
	logged, outcome := logged.rerun()
	mayLackWaits := len(logged.Operations) >= shm.MaxOperations
	if outcome != account.StillFails || !logged.hasFailed() || mayLackWaits || !t.test.OutlastsOldWait(logged.Result) {
		return t, false
	}
	control := t
	control.process.DelaySeed, control.process.Strategy.Deadline = 0, 0
	control.process.Delays, control.process.Targets = nil, nil
	for _, d := range t.Delays {
		if letsTimersFire(d) {
			d.Kind = overlay.Yield
		}
		control.process.Delays = append(control.process.Delays, d.Delay)
	}
	control = control.runChecked()
	// The failure is set aside only if it is gone in the control run.
	reason := account.Decide(account.Facts{LongDelay: true}, func(account.Control) account.Outcome {
		return account.GoneIf(control.err == nil && control.Failure == nil && !control.TimedOut)
	})
	if reason == "" {
		return t, false
	}
	t.Aside, t.Failure = reason, nil
	return t, true
}
