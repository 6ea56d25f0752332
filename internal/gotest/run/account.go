package run

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// A run may take several processes, and has the result of only one. Each process that fails is counted as started by
// runOnce. Whatever replaces its result has to give a reason, or else Result.Replaced does not balance.

// rerun replaces a process by another one. If that does not fail in the same way, the first is set aside for a reason.
func (t Test) rerun(ctx context.Context, p overlay.Run, o Options, first Result, why account.Reason) (Result, error) {
	r, err := t.runProcess(ctx, p, o)
	o.replace(first, r, why)
	return r, err
}

// replace accounts for a process whose result is replaced. Two processes with the same failure count as one.
func (o Options) replace(first, second Result, why account.Reason) {
	switch {
	case first.Failure == nil:
	case first.Failure.Same(second.Failure):
		o.failed.Started--
	default:
		o.failed.SetAside(why, 1)
	}
}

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

// settle returns the account of the failing runs of a baseline, which have only been counted as started.
func (b Baseline) settle(failed account.Account) account.Account {
	reason := account.Environment // The baseline with the other date or sockets has replaced them.
	switch {
	case b.Found != nil: // The search counts that failure.
		failed.Started -= failed.Missing()
	case b.Obstacle == Skips:
		failed = failed.Plus(account.OfAside(account.Skipped, 1))
	case b.Obstacle == NeedsLinux:
		failed, reason = failed.Plus(account.OfAside(account.Refused, 1)), account.Unsearchable
	case b.Obstacle == NoRun:
		failed, reason = failed.Plus(account.OfAside(account.NotRun, 1)), account.Unsearchable
	case b.Obstacle == TooSlow:
		reason = account.OutOfTime
	case b.Obstacle == Differs:
		reason = account.NotRepeated
	case b.Obstacle != NoObstacle:
		reason = account.Unsearchable
	case b.ignored:
		reason = account.OtherMessage
	}
	failed.SetAside(reason, failed.Missing())
	return failed
}

// ReplayBody returns the body for a replay and its similar schedules, which must run one at a time. failed gets the
// runs that fail, with the first run of ForReplay. They count only as started: the caller judges them.
func (t Test) ReplayBody(ctx context.Context) (_ explore.Body, failed *account.Account) {
	t.failing = new(t.probed)
	return t.Scenario(ctx).Body, t.failing
}
