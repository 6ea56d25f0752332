package run

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/message"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// baselineControls returns the controls of a baseline, in their order.
func baselineControls() []account.Control[examination] {
	return []account.Control[examination]{
		{Cause: account.Environment, Applies: examination.mayNeedRealSockets, Run: examination.withRealSockets},
		{Cause: account.Environment, Applies: examination.mayNeedPresentDate, Run: examination.withPresentDate},
	}
}

// examination is a baseline with all that is needed to repeat it.
type examination struct {
	ctx  context.Context
	test Test
	Baseline
}

// made makes the runs, and applies some controls to them.
func (e examination) made(controls ...account.Control[examination]) examination {
	var runs baselineRuns
	t := e.test
	t.saw = func(r Result) { runs = runs.plus(runsOf(r)) }
	e.Baseline = t.examine(e.ctx)
	e.runs = runs
	e, aside := account.Apply(e, controls...)
	e.Baseline = e.Plus(aside)
	return e
}

// decide returns the control if it is better, and otherwise the examination with the runs of both.
func (e examination) decide(control examination, isBetter bool) (examination, account.Outcome) {
	switch {
	case !isBetter:
		e.Baseline = e.And(control.Baseline)
		return e, account.Stands
	case control.Obstacle != NoObstacle && control.Obstacle != Skips: // The failures stay open.
		control.Baseline = control.And(e.Baseline)
		return control, account.Stands
	}
	outcome := account.Gone
	if e.Obstacle == AlwaysFails {
		outcome = e.test.ConfirmCause(e.ctx)
	}
	// The control also explains the runs that were stopped.
	e.runs.endedUse = e.runs.stoppedUse
	control.Baseline, control.isControl = control.Replacing(e.Baseline), true
	return control, outcome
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

func (e examination) withRealSockets() (examination, account.Outcome) {
	control := e
	control.test.realSockets = true
	control = control.made()
	return e.decide(control, control.improves(e.Baseline))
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

func (b Baseline) mayNeedPresentDate() bool { return b.Obstacle == AlwaysFails && b.timed != nil }

func (e examination) withPresentDate() (examination, account.Outcome) {
	dated, outcome := e.test.withPresentDate(e.ctx, e.timed)
	if outcome != account.Gone {
		return e, outcome
	}
	control := examination{ctx: e.ctx, test: dated}.made(baselineControls()[0])
	return e.decide(control, control.Obstacle != AlwaysFails)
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
