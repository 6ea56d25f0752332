package typesearch

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/choice"
)

const keepsRunning = "a call or a goroutine keeps running, which a generated argument may have asked for"

// Doubt implements search.Generator.
func (s *suite) Doubt(ctx context.Context, t run.Test, f explain.Finding) account.Reason {
	return account.Reason(s.doubt(ctx, t, f))
}

func (s *suite) doubt(ctx context.Context, t run.Test, f explain.Finding) string {
	switch {
	case f.Kind == explain.NoEnd && (f.Program == nil || s.testOf(f).MayPoll):
		return keepsRunning
	case f.Kind == explain.TestRace && slices.ContainsFunc(f.Accesses, isInPackageSync):
		return "the race detector names no line of the type, as for a WaitGroup that grows while a call waits for it"
	case f.Kind == explain.TestRace, f.Kind == explain.TestCrash:
		return "it is in the code of a test, such as a stub, which need not be meant for these calls"
	case f.OutOfMemory:
		return "the values of earlier runs may have used up the memory"
	case f.Program == nil:
		return "it is no failure of the generated calls, but of the code that was copied from a test"
	}
	p, err := program.Parse(f.Program.Program)
	if err != nil {
		return err.Error()
	}
	test := s.testOf(f)
	if doubt := test.Doubt(f.Program.Kind, p, test.pkg.Accesses(f.Accesses)); doubt != "" {
		return doubt
	}
	c := control{ctx, t, *f.Program}
	if f.Kind == explain.NoEnd {
		return c.doubtLivelock()
	}
	return c.doubt(test, p, strings.Contains(f.Test, "/"))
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

// doubt returns what control runs say against the failure, or "". isAlone reports that no other program has run.
func (c control) doubt(test generated, p program.Program, isAlone bool) string {
	switch kind := c.found.Kind; {
	case kind == program.Hang && (test.OnlyLocks || test.MayWait(p)) && c.waitsByDesign():
		return "a call also waits when the calls follow each other, and not only for a mutex"
	case kind == program.Leak && !isAlone && test.MayPoll && !c.recursAlone():
		return "it does not recur alone, so the value of an earlier program may have started these goroutines"
	case kind == program.Panics && c.panicsByClosing(test, p):
		return "a call waits until the value is closed, and the same calls also panic when they follow that"
	case kind == program.Crash, kind == program.Race: // Check cannot compare these with the sequential orders.
		if c.failsSequentially() && !c.needsConcurrencyWithoutRepeats(p) {
			return "the same calls also fail one after the other, so their order or an argument may not be allowed"
		}
	}
	return ""
}

// doubtLivelock judges a process that has used up its steps. It is a livelock if a hundred sequential runs of the
// program fit into these steps without a wait, while a few concurrent ones exceed several times as many.
func (c control) doubtLivelock() string {
	c.test.MaxSteps = quickSteps
	if sequential, err := explain.Specify(c.ctx, c.test, c.found); err != nil || sequential.Problem != "" {
		return keepsRunning
	} else if waits(sequential.Specification, time.Millisecond) {
		return "a call takes time, and another one may spin while it waits for that"
	}
	c.test.MaxSteps = maxSteps
	if !c.recursAlone() {
		return "it does not recur alone and with more steps"
	}
	return ""
}

// waits reports whether a call of a sequential order takes longer than some time.
func waits(s program.Specification, limit time.Duration) bool {
	return s.Took > limit ||
		slices.ContainsFunc(slices.Concat(s.Possible...), func(values []string) bool { return values == nil })
}

func (c control) failsSequentially() bool {
	sequential, err := explain.Specify(c.ctx, c.test, c.found)
	return err == nil && sequential.Problem != ""
}

// panicsByClosing reports whether a program that closes its value in the end panics only with that call, and also if
// that call comes first.
func (c control) panicsByClosing(test generated, p program.Program) bool {
	closed, ok := test.ClosingFirst(p)
	c.found.Program = closed.String()
	if !ok || !c.failsSequentially() {
		return false
	}
	p.After = closed.After
	c.found.Program = p.String()
	return !c.recursAlone()
}

// needsConcurrencyWithoutRepeats reports whether the program still fails if it makes each call once, and then only
// concurrently. A call that is repeated may overfill the value.
func (c control) needsConcurrencyWithoutRepeats(p program.Program) bool {
	original := c.found.Program
	p.Before = slices.Clone(p.Before)
	for i := range p.Before {
		p.Before[i].Repeat = 0
	}
	c.found.Program = p.String()
	return c.found.Program != original && !c.failsSequentially() && c.recursAlone()
}

func (c control) run(seed uint64, isSequential bool) (run.Result, error) {
	play := run.Play{Test: c.found.Test, Programs: []string{c.found.Program}, Specify: isSequential}
	return c.test.Run(c.ctx, run.Options{Chooser: choice.NewSeeded(seed), Play: play})
}

// longWait is a time for which no generated argument makes a call wait. Some of them add up to the patience of Check.
const longWait = 3 * time.Second

// waitsByDesign reports whether a call waits long in a sequential order, too, as that of a limiter does. It reports
// false if all goroutines then wait for mutexes, which nothing can unlock any more.
func (c control) waitsByDesign() bool {
	if r, err := c.run(1, true); err != nil || r.LeftAtLocks {
		return false
	}
	sequential, _ := explain.Specify(c.ctx, c.test, c.found) // After an error it has no results.
	return waits(sequential.Specification, longWait)
}

// recursAlone reports whether the program fails in the same way in a process of its own.
func (c control) recursAlone() bool {
	const maxSeeds = 10
	for seed := range uint64(maxSeeds) {
		if r, err := c.run(seed, false); err != nil || r.Program != nil && r.Program.Kind == c.found.Kind {
			return true
		}
	}
	return false
}
