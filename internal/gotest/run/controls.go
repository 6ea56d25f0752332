package run

import (
	"context"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/deadline"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// A Control finds out whether windtunnel has caused the failure of a run.
type Control = account.Control[trial]

// controls returns the controls of every run, in their order.
func controls() []Control {
	return []Control{
		{Reason: account.Environment, Applies: trial.leaksAfterPreemptedStart, Run: trial.withoutPreemption},
		{Reason: account.ShortWorkload, Applies: trial.failsAfterShortWorkload, Run: trial.withLongestWorkload},
		{Reason: account.RareResult, Applies: trial.mayBeRare, Run: trial.withMoreSequentialRuns},
		{Reason: account.LongDelay, Applies: trial.hasDeadline, Run: trial.withoutDeadline},
	}
}

// trial is a process of a run, with all that is needed to repeat it.
type trial struct {
	ctx     context.Context
	test    Test
	process overlay.Run
	options Options
	aside   *account.Account // the earlier processes of the run that count neither as passed nor as failed

	Result
	err error
}

// Fails implements account.Trial.
func (t trial) Fails() bool { return t.err == nil && t.Failure != nil }

func (t trial) setAside(reason account.Reason) { *t.aside = t.aside.Plus(account.OfAside(reason, 1)) }

// judged makes the process, and applies the controls to it.
func (t trial) judged() trial {
	t, reasons := account.Apply(append(controls(), t.options.controls...), t.checked())
	for _, reason := range reasons {
		t.setAside(reason)
	}
	return t
}

// control repeats a trial whose settings were changed, and reports whether its failure is gone.
func (t trial) control() (_ trial, isGone bool) {
	c := t.checked()
	if c.err != nil && t.ctx.Err() == nil {
		t.setAside(account.Unconfirmed)
	}
	return c, c.err == nil && !t.Failure.Same(c.Failure)
}

// leaksAfterPreemptedStart reports whether the goroutines that are left may come from the start: if that is
// preempted, it may start them when the test has already begun.
func (t trial) leaksAfterPreemptedStart() bool {
	return t.process.Sharing.Preempts && verdict.SymptomOf(t.Failure) == verdict.Leak
}

func (t trial) withoutPreemption() (trial, bool) {
	t.process.Sharing.Preempts = false
	return t.control()
}

// failsAfterShortWorkload reports whether a test may have planned something for later in its workload. That cannot
// explain a data race, or a failure of a node.
func (t trial) failsAfterShortWorkload() bool {
	f := t.Failure
	return t.short && !t.TimedOut && verdict.SymptomOf(f) != verdict.DataRace &&
		(f.Who == "" || f.Who == nodes.TestName)
}

// withLongestWorkload shows no cause, because time also hides bugs. It only keeps the failure from being certain.
func (t trial) withLongestWorkload() (trial, bool) {
	t.options.fullLength = true
	c, isGone := t.control()
	if isGone {
		t.aside.AddGap("whether "+t.Failure.Key+" in "+t.test.Name+" is a bug",
			"it needs a short workload: set For to 2.5s to see it, or to the time that the test relies on")
	}
	return c, isGone
}

// mayBeRare reports whether a wrong result of a program may be a random one. Its control takes seconds, so one
// confirmed failure is enough.
func (t trial) mayBeRare() bool {
	confirmed := t.test.hasWrongResult
	return t.Program != nil && t.Program.Kind == program.WrongResult && confirmed != nil && !confirmed.Load()
}

// withMoreSequentialRuns returns the control run only if the result turns out to be random in rare cases.
func (t trial) withMoreSequentialRuns() (trial, bool) {
	c := t
	c.options.Play.rareControl, c.process.Sharing.NewProcess, c.process.Env = true, true, slices.Clone(c.process.Env)
	c.process.Env[0], c.process.Sharing.Variable = c.test.workVariables(c.process, c.options.Play)
	c = c.made()
	if c.err == nil && c.Failure == nil && c.Records.Has(records.Random) {
		return c, true
	}
	t.test.hasWrongResult.Store(true)
	return t, false
}

// hasDeadline reports whether a goroutine was delayed until a timer fired. A debugger starts only once.
func (t trial) hasDeadline() bool { return deadline.Taken(t.Result.Result) && t.options.prepare == nil }

// withoutDeadline keeps a failure that the timeout does not explain. Otherwise the process runs again without the
// delay, which might have hidden another failure.
func (t trial) withoutDeadline() (trial, bool) {
	failure := deadline.Failure{Class: classOf(t.Result), InTestCode: verdict.InTestCode(t.Failure)}
	ruling := deadline.Judge(failure, t.Result.Result)
	t.process.Strategy.Deadline = 0
	if delays, ok := deadline.Control(t.Result.Result); ok && ruling == deadline.NeedsControl {
		c := t
		c.process.DelaySeed, c.process.Delays, c.process.Targets, c.process.Describe = 0, delays, nil, false
		c, _ = c.control()
		if c.err != nil {
			return c, false
		}
		if c.Failure == nil && deadline.Taken(c.Result.Result) {
			ruling = deadline.Count
		}
	}
	switch {
	case ruling == deadline.Count && failure.Class == deadline.LostSlot:
		t.Failure = verdict.AsLostSlot(t.Failure)
		return t, false
	case ruling == deadline.Count, t.test.LongDelays && verdict.IsWrongResult(t.Failure):
		return t, false
	}
	t.process = withoutDelays(t.process, overlay.Deadline)
	return t.control()
}

// TimeoutControl returns the control for those failures that a correct test may have after a long delay.
func TimeoutControl(mayBeTimeout func(*explore.Failure) bool) Control {
	return Control{
		Reason:  account.LongDelay,
		Applies: func(t trial) bool { return t.hasLongDelay() && mayBeTimeout(t.Failure) },
		Run:     trial.withoutLongDelays,
	}
}

func (t trial) hasLongDelay() bool {
	return slices.ContainsFunc(t.Delays, func(d overlay.Taken) bool {
		return d.Point != 0 && d.Kind > overlay.MaxStall &&
			(d.Kind != overlay.Deadline || verdict.IsWrongResult(t.Failure))
	})
}

func (t trial) withoutLongDelays() (trial, bool) {
	t.process = withoutDelays(t.process, overlay.MaxStall+1)
	return t.control()
}

// Postponing returns a Control without a run, for a search of one particular failure. A run with one of the others
// neither passes nor fails, so the caller must report these itself.
func Postponing(isOther func(*explore.Failure) bool) Control {
	return Control{
		Applies: func(t trial) bool { return isOther(t.Failure) },
		Run: func(t trial) (trial, bool) {
			t.Failure, t.Aside = nil, account.OtherMessage
			return t, false
		},
	}
}
