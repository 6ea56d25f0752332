package run

import (
	"errors"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/handshake"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/process/portable"
	"github.com/windtunnel/windtunnel/internal/process/runserver"
)

// checked is made with a check of what a run server has returned. It repeats a served run in a new process if that was
// stopped, if its failure is new, or if an audit is due. The new process decides, and if it differs, the test is no
// longer served.
func (t trial) checked() trial {
	t.process.Sharing.ReportsStop = true
	served := t.made()
	stopped, isStopped := errors.AsType[runserver.StoppedError](served.err)
	pool, test, key := t.test.RunServers, runserver.Test{Binary: t.process.Binary, Pattern: t.process.Test}, ""
	if served.Failure != nil {
		key = served.Failure.Key
	}
	if !isStopped && (served.err != nil || !served.Sharing.Served || !pool.NeedsRepeat(test, key)) {
		return served
	}
	fresh := t
	fresh.process.Sharing.NewProcess = true
	fresh = fresh.made()
	fresh.process = t.process
	if served.Failure != nil && !served.Failure.Same(fresh.Failure) && t.ctx.Err() == nil {
		t.setAside(served.whyOnlyServed(fresh))
	}
	switch {
	case fresh.err != nil:
	case isStopped && fresh.Failure == nil && fresh.isQuickerThan(stopped):
		t.setAside(account.TimedOut)
	case isStopped:
	case fresh.Hash == served.Hash && fresh.Points == served.Points && fresh.Failure.Same(served.Failure):
		pool.Confirm(test, key)
	default:
		pool.Exclude(test, "a run was different in a new process")
	}
	return fresh
}

// whyOnlyServed returns the reason for a failure that a new process lacks. The server is the cause only if the failure
// comes again there, or if another run has shown meanwhile that the server cannot make the runs of the test.
func (t trial) whyOnlyServed(fresh trial) account.Reason {
	if fresh.err != nil {
		return account.Unconfirmed
	}
	if again := t.made(); again.err == nil && (again.Failure.Same(t.Failure) || !again.Sharing.Served) {
		return account.Environment
	}
	return account.NotRepeated
}

// isQuickerThan reports whether a new process has computed or slept much less than the run that a server has stopped. A
// server lets no other goroutine run during a system call, so it causes the sleep of a run that needs that.
func (r Result) isQuickerThan(stopped runserver.StoppedError) bool {
	return outlasts(stopped.CPU, r.Sharing.CPU) || r.Blocked == 0 && outlasts(stopped.Slept, r.ownTime())
}

// ownTime returns how long a run has computed or slept.
func (r Result) ownTime() time.Duration { return r.Sharing.CPU + r.Sharing.Slept }

// outlasts reports whether a process that was stopped has used much more time than its repetition, which has ended.
// The two have then done different things, and the first might never have ended.
func outlasts(stopped, repeated time.Duration) bool {
	const noise = 100 * time.Millisecond
	return stopped > 3*repeated+noise
}

// made runs the process, and adds its verdict.
func (t trial) made() trial {
	end := t.test.Leftovers.Watch(t.test.Package)
	t.Result, t.err = t.test.harness().Start(t.ctx, t.test, t.process, t.options)
	end(t.err != nil || t.TimedOut || t.Spinning || t.Exhausted || t.Records.Deadlocked)
	if portable.Refused(t.err) {
		t.Refused = t.err
	}
	if t.err == nil {
		t.err = handshake.Check(t.Records)
	}
	if t.err != nil {
		return t
	}
	t.test.Cover.Add(t.Covered)
	hideFramework(t.Events)
	hideFramework(t.Delays)
	for number, point := range t.Stacks {
		point.Stack = slices.DeleteFunc(point.Stack, inFramework)
		t.Stacks[number] = point
	}
	rules := verdict.Rules{Leaks: t.test.EndsAll, Programs: t.test.Programs}
	t.Verdict = verdict.Of(t.test.Package, t.Result.Result, rules)
	if t.test.Package.Ginkgo {
		t.countSpecs(t.test.Name)
	}
	// No baseline has played these programs, so nothing says how long they should take.
	if t.test.Programs && t.TimedOut && !t.CheckFailed && len(t.Records.Race) == 0 {
		t.Verdict, t.Aside = verdict.Verdict{PlaysPrograms: true}, account.TimedOut
	}
	return t
}
