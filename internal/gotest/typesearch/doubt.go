package typesearch

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/typetest"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// The doubts that follow from the kind of a failure, or from further runs. Like typetest's doubts, they mean
// "cannot tell", and never a pass.
const (
	keepsRunning  account.Reason = "a call or a goroutine keeps running, which a generated argument may have asked for"
	spinsInWait   account.Reason = "a call takes time, and another one may spin while it waits for that"
	needsOthers   account.Reason = "it does not recur alone and with more steps"
	inPackageSync account.Reason = "the race detector names no line of the type, as for a WaitGroup that grows " +
		"while a call waits for it"
	inTestCode   account.Reason = "it is in the code of a test, such as a stub, which need not be meant for these calls"
	outOfMemory  account.Reason = "the values of earlier runs may have used up the memory"
	outsideCalls account.Reason = "it is no failure of the generated calls, but of the code that was copied from a test"
	lateClose    account.Reason = "a call waits until the value is closed, and the calls also panic after that"
	sequential   account.Reason = "the same calls also fail one after the other, so their order or an argument " +
		"may not be allowed"
)

// Doubt implements search.Generator.
func (s *suite) Doubt(ctx context.Context, t run.Test, f explain.Finding) account.Reason {
	test := s.testOf(f)
	switch {
	case f.Kind == explain.NoEnd && (f.Program == nil || test.MayPoll):
		return keepsRunning
	case f.Kind == explain.TestRace && slices.ContainsFunc(f.Accesses, isInPackageSync):
		return inPackageSync
	case f.Kind == explain.TestRace, f.Kind == explain.TestCrash:
		return inTestCode
	case f.OutOfMemory:
		return outOfMemory
	case f.Program == nil:
		return outsideCalls
	}
	p, err := program.Parse(f.Program.Program)
	if err != nil {
		return outsideCalls
	}
	failure := typetest.Failure{
		Kind: f.Program.Kind, Program: p, Accesses: test.pkg.Accesses(f.Accesses), Stuck: f.Stuck,
	}
	if doubt := test.pkg.Doubt(test.Test, failure); doubt != "" {
		return doubt
	}
	c := control{ctx, t, *f.Program}
	if f.Kind == explain.NoEnd {
		return c.doubtLivelock()
	}
	return c.doubt(test.Test, p)
}

// isInPackageSync reports whether package sync has announced an access. Its stack then lacks the calling function.
func isInPackageSync(stack []records.Frame) bool {
	return len(stack) > 0 && (stack[0].Function == "runtime.raceread" || stack[0].Function == "runtime.racewrite")
}

// control makes further runs of a program that has failed.
type control struct {
	ctx   context.Context
	test  run.Test
	found program.Finding
}

// doubt returns what further runs say against the failure, or "".
func (c control) doubt(test typetest.Test, p program.Program) account.Reason {
	switch c.found.Kind {
	case program.WrongResult, program.WrongState:
		if writers, ok := test.WithoutObservers(p); ok && !c.with(writers).recursAlone() {
			return typetest.Observed
		}
	case program.Panics:
		if c.panicsByClosing(test, p) {
			return lateClose
		}
	case program.Crash, program.Race: // Check cannot compare these with the sequential orders.
		if c.failsSequentially() && !c.needsConcurrencyWithoutRepeats(p) {
			return sequential
		}
	default:
	}
	return ""
}

func (c control) with(p program.Program) control {
	c.found.Program = p.String()
	return c
}

// doubtLivelock judges a process that has used up its steps. It is a livelock if a hundred sequential runs of the
// program fit into these steps without a wait, while a few concurrent ones exceed several times as many.
func (c control) doubtLivelock() account.Reason {
	c.test.MaxSteps = quickSteps
	if s, err := explain.Specify(c.ctx, c.test, c.found); err != nil || s.Problem != "" {
		return keepsRunning
	} else if waits(s.Specification) {
		return spinsInWait
	}
	c.test.MaxSteps = maxSteps
	if !c.recursAlone() {
		return needsOthers
	}
	return ""
}

// waits reports whether a call of a sequential order takes time.
func waits(s program.Specification) bool {
	return s.Took > time.Millisecond ||
		slices.ContainsFunc(slices.Concat(s.Possible...), func(values []string) bool { return values == nil })
}

func (c control) failsSequentially() bool {
	s, err := explain.Specify(c.ctx, c.test, c.found)
	return err == nil && s.Problem != ""
}

// panicsByClosing reports whether a program that closes its value in the end panics only with that call, and also if
// that call comes first.
func (c control) panicsByClosing(test typetest.Test, p program.Program) bool {
	closed, ok := test.ClosingFirst(p)
	p.After = closed.After
	return ok && c.with(closed).failsSequentially() && !c.with(p).recursAlone()
}

// needsConcurrencyWithoutRepeats reports whether the program still fails if it makes each call once, and then only
// concurrently. A call that is repeated may overfill the value.
func (c control) needsConcurrencyWithoutRepeats(p program.Program) bool {
	p.Before = slices.Clone(p.Before)
	for i := range p.Before {
		p.Before[i].Repeat = 0
	}
	return p.String() != c.found.Program && !c.with(p).failsSequentially() && c.with(p).recursAlone()
}

// recursAlone reports whether the program fails in the same way in a process of its own.
func (c control) recursAlone() bool {
	const maxSeeds = 10
	play := run.Play{Test: c.found.Test, Programs: []string{c.found.Program}}
	for seed := range uint64(maxSeeds) {
		r, err := c.test.Run(c.ctx, run.Options{Chooser: choice.NewSeeded(seed), Play: play})
		if err != nil || r.Program != nil && r.Program.Kind == c.found.Kind {
			return true
		}
	}
	return false
}
