package run

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// whyUnrepeated returns the reason for a failure that has not come again. Only the limit of a baseline is so short that
// a correct test may exceed it.
func (t Test) whyUnrepeated(r Result) account.Reason {
	switch {
	case !r.TimedOut:
		return account.NotRepeated
	case t.isBaseline:
		return account.OutOfTime
	}
	return account.TimedOut
}

// baselineRuns is what the runs of a baseline have had.
type baselineRuns struct {
	replaced        account.Account
	failed, stopped int           // A run that was stopped at its limit does not count as failed.
	stoppedCPU      time.Duration // the most of a stopped run
	endedCPU        time.Duration // the most of another run
	stoppedSleep    time.Duration // the longest of a stopped run
	longest         time.Duration // the most that any run has computed or slept
}

func (runs *baselineRuns) add(r Result) {
	runs.replaced = runs.replaced.Plus(r.Replaced)
	runs.longest = max(runs.longest, r.ownTime())
	if r.TimedOut {
		runs.stopped++
		runs.stoppedSleep = max(runs.stoppedSleep, r.Sharing.Slept)
		if !r.Records.Uses.Has(shm.UsesProcess) { // A child, such as a compiler, may have filled a cache.
			runs.stoppedCPU = max(runs.stoppedCPU, r.Sharing.CPU)
		}
		return
	}
	runs.endedCPU = max(runs.endedCPU, r.Sharing.CPU)
	if r.Failure != nil {
		runs.failed++
	}
}

// areQuickerThan reports whether the runs have computed or slept much less than an earlier one that was stopped. One of
// them may have been stopped again, if a control with real sockets has then ended.
func (runs *baselineRuns) areQuickerThan(earlier baselineRuns) bool {
	return outlasts(earlier.stoppedCPU, runs.endedCPU) || outlasts(earlier.stoppedSleep, runs.longest)
}

// account returns Baseline.Aside.
func (b Baseline) account() account.Account {
	a, why := b.runs.replaced, account.Environment // The baseline with the other date or sockets has replaced them.
	if b.Found != nil {                            // The search counts that failure.
		return a
	}
	switch b.Obstacle {
	case Skips:
		a = a.Plus(account.OfAside(account.Skipped, 1))
	case NeedsLinux:
		a, why = a.Plus(account.OfAside(account.Refused, 1)), account.Refused
	case NoRun, NewerLibrary:
		a, why = a.Plus(account.OfAside(account.NotRun, 1)), account.Unconfirmed
	case TooSlow:
		why = account.Unconfirmed
	case Differs:
		why = account.NotRepeated
	case AlwaysFails:
		why = account.AlwaysFails
	case NoObstacle:
	}
	return a.Plus(account.OfAside(why, b.runs.failed)).Plus(account.OfAside(account.OutOfTime, b.runs.stopped))
}

// After returns the baseline with the runs of an earlier one, whose limit was too short.
func (b Baseline) After(earlier Baseline) Baseline {
	before := earlier.Aside
	b.runs.stoppedCPU = max(b.runs.stoppedCPU, earlier.runs.stoppedCPU)
	b.runs.stoppedSleep = max(b.runs.stoppedSleep, earlier.runs.stoppedSleep)
	if b.runs.failed > 0 { // This baseline has the failure, and judges it.
		before = before.Replace(account.Unconfirmed, account.OutOfTime)
	}
	if b.Obstacle != TooSlow && b.Found == nil && b.runs.areQuickerThan(earlier.runs) {
		before = before.Replace(account.OutOfTime, account.TimedOut)
	}
	b.Aside = b.Aside.Plus(before)
	return b
}

// Failures returns the number of the baseline's runs that have failed.
func (b Baseline) Failures() int { return b.runs.failed }

// ReplayBody returns the body for a replay and its similar schedules, which must run one at a time. aside gets the
// runs that fail, with the first run of ForReplay, as they count if the replay passes.
func (t Test) ReplayBody(ctx context.Context, recorded explore.Choices) (_ explore.Body, aside *account.Account) {
	aside = new(t.probed)
	t.saw = func(r Result) { *aside = aside.Plus(r.besideReplay()) }
	if gotest.NeedsLongDelay(recorded) || gotest.NeedsDeadline(recorded) { // After an edit, they may hit a timeout.
		marks := func(failed trial) (trial, bool) {
			if _, isGone := failed.withoutLongDelays(); isGone {
				failed.Aside = account.LongDelay
			}
			return failed, false
		}
		t.Controls = append(slices.Clip(t.Controls), Control{Applies: trial.hasLongDelay, Run: marks})
	}
	return t.Scenario(ctx).Body, aside
}

// besideReplay returns the failing processes of a run, as they count beside a replay that passes.
func (r Result) besideReplay() account.Account {
	if r.Failure == nil {
		return r.Replaced
	}
	return r.Replaced.Plus(account.OfAside(cmp.Or(r.Aside, account.NearReplay), 1))
}
