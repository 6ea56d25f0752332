package run

import (
	"context"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/deadline"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// deadlineEvery says that one blind run in this many draws a delay until a timer fires.
const deadlineEvery = 8

// deadlineFrequency returns overlay.Strategy.Deadline for the blind run of a seed. Only the first draw takes place, so
// the frequency follows the length of the test: otherwise that would always be near its beginning.
func (t Test) deadlineFrequency(seed uint64) uint64 {
	if seed == 0 || seed>>10%deadlineEvery != 0 || t.Programs || t.Cluster {
		return 0
	}
	return max(t.Points/4, 2)
}

func isDeadline(d overlay.Delay) bool { return d.Point != 0 && d.Kind == overlay.Deadline }

func drawsDeadline(t shm.Target) bool { return t.Ranks == 0 && t.Kind == shm.Deadline }

// judgeDeadline returns the result of a process that has failed after a delay until a timer fired. If that failure
// only follows from the timeout, the process runs again without the delay, which might have hidden another failure.
func (t Test) judgeDeadline(ctx context.Context, p overlay.Run, o Options, r Result) (Result, error) {
	failure := deadline.Failure{Class: classOf(r), InTestCode: verdict.InTestCode(r.Failure)}
	ruling := deadline.Judge(failure, r.Result)
	p.Strategy.Deadline = 0
	if delays, ok := deadline.Control(r.Result); ok && ruling == deadline.NeedsControl {
		control := p
		control.DelaySeed, control.Delays, control.Targets, control.Describe = 0, delays, nil, false
		c, err := t.runProcess(ctx, control, o)
		if err != nil {
			o.replace(r, c, account.LongDelay)
			return c, err
		}
		o.replace(c, r, account.LongDelay)
		if c.Failure == nil && deadline.Taken(c.Result) {
			ruling = deadline.Count
		}
	}
	switch {
	case ruling == deadline.Count && failure.Class == deadline.LostSlot:
		r.Failure = verdict.AsLostSlot(r.Failure)
		return r, nil
	case ruling == deadline.Count, t.LongDelays && verdict.IsWrongResult(r.Failure):
		return r, nil
	}
	p.Delays = slices.DeleteFunc(slices.Clone(p.Delays), isDeadline)
	p.Targets = slices.DeleteFunc(slices.Clone(p.Targets), drawsDeadline)
	return t.rerun(ctx, p, o, r, account.LongDelay)
}

// classOf classifies the failure of a run.
func classOf(r Result) deadline.Class {
	switch s := verdict.SymptomOf(r.Failure); {
	case verdict.IsWrongResult(r.Failure) && !r.Failure.Invariant && deadline.LosesSlot(r.Result):
		return deadline.LostSlot
	case verdict.IsWrongResult(r.Failure), r.CheckFailed, len(r.Skipped) > 0 && s == verdict.Leak:
		return deadline.WrongResult // A test that gives up, by Fatal or by Skip, may leave its goroutines running.
	case r.Failure.Blocked, s == verdict.Deadlock, s == verdict.OutOfSteps:
		return deadline.Hang
	case s == verdict.Leak:
		return deadline.Leak
	case IsFault(r.Failure):
		return deadline.Fault
	}
	return deadline.Abort
}

// IsFault reports whether a failure is a data race, or one by which the runtime or package sync rejects an operation.
func IsFault(f *explore.Failure) bool {
	if s := verdict.SymptomOf(f); s == verdict.DataRace || s == verdict.FatalError {
		return true
	}
	messages := []string{"runtime error: ", "send on closed channel", "close of ", "assignment to entry", "sync: "}
	return slices.ContainsFunc(messages, func(m string) bool { return strings.HasPrefix(f.Message, "panic: "+m) })
}
