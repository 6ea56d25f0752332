package run

import (
	"context"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/deadline"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

type runControl = account.Control[trial]

// runControls returns the controls of a failing run, in their order.
func runControls() []runControl {
	return []runControl{
		onFailure(account.Environment, trial.leaksAfterPreemptedStart, trial.withoutPreemption),
		onFailure(account.Cause(account.ShortWorkload), trial.failsAfterShortWorkload, trial.withLongestWorkload),
		onFailure(account.RareResult, trial.mayBeRare, trial.withMoreSequentialRuns),
		onFailure(account.LongDelay, trial.hasDeadline, trial.withoutDeadline),
		onFailure(account.LongDelay, trial.mayBeTimeout, trial.withoutLongDelays),
	}
}

func onFailure(c account.Cause, applies func(trial) bool, run func(trial) (trial, account.Outcome)) runControl {
	return runControl{Cause: c, Applies: func(t trial) bool { return t.hasFailed() && applies(t) }, Run: run}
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

func (t trial) hasFailed() bool { return t.err == nil && t.Failure != nil }

func (t trial) setAside(reason account.Reason) { *t.aside = t.aside.Plus(account.OfAside(reason, 1)) }

// judged makes the process, and applies the controls to it.
func (t trial) judged() trial {
	t = account.Apply(t.checked(), trial.setAside, runControls()...)
	switch {
	case !t.hasFailed() || !t.options.isSearched:
	case slices.Contains(t.Notes, shm.RealWait) && verdict.SymptomOf(t.Failure) != verdict.DataRace:
		t.Failure, t.Aside = nil, account.Unconfirmed // No control run can give that wait virtual time.
	case t.test.Postpones != nil && t.test.Postpones(t.Failure):
		t.Failure, t.Aside = nil, account.OtherMessage
	case t.test.MarksTimeouts: // The replay still gets the failure.
		account.Apply(t, func(_ trial, reason account.Reason) { t.Aside = reason },
			onFailure(account.LongDelay, trial.hasLongDelay, trial.withoutLongDelays))
	}
	return t
}

// control repeats a failing trial whose settings were changed.
func (t trial) control() (trial, account.Outcome) {
	c := t.checked()
	return c, t.outcomeOf(c)
}

// outcomeOf returns what a control run shows about the failure of the trial.
func (t trial) outcomeOf(c trial) account.Outcome {
	switch {
	case c.err != nil && t.ctx.Err() == nil:
		return account.Unclear
	case c.err != nil, t.Failure.Same(c.Failure): // An interrupted run is counted as such.
		return account.Stands
	}
	return account.Gone
}

// leaksAfterPreemptedStart reports whether the goroutines that are left may come from the start: if that is
// preempted, it may start them when the test has already begun.
func (t trial) leaksAfterPreemptedStart() bool {
	return t.process.Sharing.Preempts && verdict.SymptomOf(t.Failure) == verdict.Leak
}

func (t trial) withoutPreemption() (trial, account.Outcome) {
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
func (t trial) withLongestWorkload() (trial, account.Outcome) {
	t.options.fullLength = true
	c, outcome := t.control()
	if outcome == account.Gone {
		t.aside.AddGap("whether "+t.Failure.Key+" in "+t.test.Name+" is a bug",
			"it needs a short workload: set For to 2.5s to see it, or to the time that the test relies on")
	}
	return c, outcome
}

// mayBeRare reports whether a wrong result of a program may be a random one. Its control takes seconds, so one
// confirmed failure is enough.
func (t trial) mayBeRare() bool {
	confirmed := t.test.hasWrongResult
	return t.Program != nil && t.Program.Kind == program.WrongResult && confirmed != nil && !confirmed.Load()
}

// withMoreSequentialRuns returns the control run only if the result turns out to be random in rare cases.
func (t trial) withMoreSequentialRuns() (trial, account.Outcome) {
	c := t
	c.options.Play.rareControl, c.process.Sharing.NewProcess, c.process.Env = true, true, slices.Clone(c.process.Env)
	c.process.Env[0], c.process.Sharing.Variable = c.test.workVariables(c.process, c.options.Play)
	c = c.made()
	if c.err == nil && c.Failure == nil && c.Records.Has(records.Random) {
		return c, account.Gone
	}
	t.test.hasWrongResult.Store(true)
	return t, account.Stands
}

// hasDeadline reports whether a goroutine was delayed until a timer fired. A debugger starts only once.
func (t trial) hasDeadline() bool { return deadline.Taken(t.Result.Result) && t.options.prepare == nil }

// withoutDeadline keeps a failure that the timeout does not explain. Otherwise the process runs again without the
// delay, which might have hidden another failure.
func (t trial) withoutDeadline() (trial, account.Outcome) {
	failure := deadline.Failure{Class: classOf(t.Result), InTestCode: verdict.InTestCode(t.Failure)}
	ruling := deadline.Judge(failure, t.Result.Result)
	t.process.Strategy.Deadline = 0
	if delays, ok := deadline.Control(t.Result.Result); ok && ruling == deadline.NeedsControl {
		early := t
		early.process.DelaySeed, early.process.Delays = 0, delays
		early.process.Targets, early.process.Describe = nil, false
		c, outcome := early.control()
		if c.err != nil {
			return c, outcome
		}
		if c.Failure == nil && deadline.Taken(c.Result.Result) {
			ruling = deadline.Count
		}
	}
	switch {
	case ruling == deadline.Count && failure.Class == deadline.LostSlot:
		t.Failure = verdict.AsLostSlot(t.Failure)
		return t, account.Stands
	case ruling == deadline.Count, t.test.LongDelays && verdict.IsWrongResult(t.Failure):
		return t, account.Stands
	}
	t.process = withoutDelays(t.process, overlay.Deadline)
	return t.control()
}

func (t trial) mayBeTimeout() bool {
	return t.options.isSearched && t.test.MayBeTimeout != nil && t.hasLongDelay() && t.test.MayBeTimeout(t.Failure)
}

func (t trial) hasLongDelay() bool {
	return slices.ContainsFunc(t.Delays, func(d overlay.Taken) bool {
		return d.Point != 0 && d.Kind > overlay.MaxStall &&
			(d.Kind != overlay.Deadline || verdict.IsWrongResult(t.Failure))
	})
}

func (t trial) withoutLongDelays() (trial, account.Outcome) {
	t.process = withoutDelays(t.process, overlay.MaxStall+1)
	return t.control()
}
