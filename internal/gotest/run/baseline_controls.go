package run

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/message"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A BaselineControl is a control for the failing runs of a baseline. Unless they stand, the baseline that it returns
// must lack them: see WithoutFailures.
type BaselineControl = account.Control[Baseline]

// Apply applies controls to the baseline.
func (b Baseline) Apply(controls ...BaselineControl) Baseline {
	var aside account.Account
	b = account.Apply(b, func(failed Baseline, reason account.Reason) {
		aside = aside.Plus(account.OfAside(reason, failed.runs.failed))
	}, controls...)
	return b.Plus(aside)
}

// socketsControl examines the test with real sockets.
func (t Test) socketsControl(ctx context.Context) BaselineControl {
	real := t
	real.realSockets = true
	return BaselineControl{
		Cause: account.Environment, Applies: Baseline.mayNeedRealSockets,
		Run: func(b Baseline) (Baseline, account.Outcome) {
			control := real.examineCounting(ctx)
			return t.decide(ctx, b, control, control.improves(b))
		},
	}
}

// dateControl examines the test with the present date.
func (t Test) dateControl(ctx context.Context) BaselineControl {
	return BaselineControl{
		Cause:   account.Environment,
		Applies: func(b Baseline) bool { return b.Obstacle == AlwaysFails && b.timed != nil },
		Run: func(b Baseline) (Baseline, account.Outcome) {
			dated, outcome := t.withPresentDate(ctx, b.timed)
			if outcome != account.Gone {
				return b, outcome
			}
			control := dated.examineCounting(ctx).Apply(dated.socketsControl(ctx))
			return t.decide(ctx, b, control, control.Obstacle != AlwaysFails)
		},
	}
}

// decide returns the baseline of a control if it is better, and otherwise the test's own, with the runs of both.
func (t Test) decide(ctx context.Context, own, control Baseline, isBetter bool) (Baseline, account.Outcome) {
	switch {
	case !isBetter:
		return own.And(control), account.Stands
	case control.Obstacle != NoObstacle && control.Obstacle != Skips: // The failures stay open.
		return control.And(own), account.Stands
	}
	outcome := account.Gone
	if own.Obstacle == AlwaysFails {
		outcome = t.ConfirmCause(ctx)
	}
	own.runs.endedUse, control.isControl = own.runs.stoppedUse, true // The control also explains the stopped runs.
	return control.And(own.WithoutFailures()), outcome
}

// ConfirmCause completes a control that has passed, for a test that has failed in every run before it. The test must
// still fail as it is, or else the time between the runs may have made the difference, as by a file.
func (t Test) ConfirmCause(ctx context.Context) account.Outcome {
	switch r, err := t.Run(ctx, Options{}); {
	case err != nil:
		return account.Unclear
	case r.Failure == nil:
		return account.Unrepeated
	}
	return account.Gone
}

// mayNeedRealSockets reports whether the sockets in memory may be the cause of a problem of a baseline. A test without
// children that has asked for another server would not reach it with real ones either.
func (b Baseline) mayNeedRealSockets() bool {
	switch outside, _ := SplitNotes(b.Notes); {
	case !b.sockets || b.Obstacle == NoRun:
		return false
	case b.Children:
		return b.Obstacle != NoObstacle || len(b.Notes)+len(b.Skipped) > 0
	default:
		return b.Obstacle == AlwaysFails && len(outside) == 0 && b.Remedy == ""
	}
}

// improves reports whether a baseline with real sockets is better than the one with sockets in memory. A test that
// waits for its children may only need a longer limit.
func (b Baseline) improves(inMemory Baseline) bool {
	switch {
	case b.Obstacle == TooSlow:
		return inMemory.Obstacle == AlwaysFails && b.Children
	case b.Obstacle != NoObstacle || b.Found != nil:
		return false
	}
	return inMemory.Obstacle != NoObstacle || len(b.Notes)+len(b.Skipped) < len(inMemory.Notes)+len(inMemory.Skipped)
}

// withPresentDate returns the test with runs that begin now, as a certificate of today needs, and what a run without
// delays then shows about a failure. The time of day does not vary, because that certificate may be valid for only an
// hour. Installed servers keep the date for which their data was prepared.
func (t Test) withPresentDate(ctx context.Context, before *explore.Failure) (Test, account.Outcome) {
	dated := t
	dated.begins = time.Now().UTC().Truncate(time.Second).Add(time.Second)
	if t.With == nil {
		if r, err := dated.Run(ctx, Options{}); err == nil && !failsAlike(r.Failure, before) {
			return dated, account.Gone
		}
	}
	return t, account.Stands
}

// failsAlike reports whether a failure, which may be nil, has the key and the wording of another.
func failsAlike(f, other *explore.Failure) bool {
	return f != nil && f.Key == other.Key && !message.Of(f.Message).Differs(message.Of(other.Message))
}
