package explain

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Kind says what a failure is. The kinds that most likely are bugs of the program have the lowest values.
type Kind int

// The kinds of failures. A crash or a race in a test's own code has a high value, because it is a bug in the test, or
// follows from another failure. Finding.Describe turns a TestCrash into a Crash if a delay in the product causes it.
const (
	Crash Kind = iota
	Race
	Broken // An assertion or an invariant is broken.
	Deadlock
	Leak  // A goroutine is still there when the test has ended, or a pool has lost a slot.
	NoEnd // The test does not end: it blocks, spins or times out.
	TestRace
	TestCrash
	WrongResult
	Timing // The failure needs a delay during which a timer fires, and that timer may be a timeout.
)

func (k Kind) String() string {
	names := [...]string{
		"crash", "data race", "broken invariant", "deadlock", "leak", "no end", "data race in test code",
		"crash in test code", "wrong result", "depends on timing",
	}
	if k < 0 || int(k) >= len(names) {
		return fmt.Sprintf("kind %d", int(k))
	}
	return names[k]
}

// MarshalText writes the kind as its name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// KindOf classifies a failure. choices are the choices that the failure needs, or nil if they are not known.
func KindOf(f *explore.Failure, choices explore.Choices) Kind {
	s := verdict.SymptomOf(f)
	crash := s == verdict.Panics || s == verdict.FatalError || s == verdict.CallPanics || s == verdict.ProcessCrashes
	switch {
	case s == verdict.DataRace && verdict.InTestCode(f):
		return TestRace
	case s == verdict.DataRace: // A data race is a bug, however long the delay that exposes it.
		return Race
	case NeedsLongDelays(f, choices): // The delay may just exceed a timeout of correct code.
		return Timing
	case f.Blocked, s == verdict.OutOfSteps, s == verdict.TimesOut:
		return NoEnd
	case f.Invariant:
		return Broken
	case s == verdict.Deadlock, s == verdict.CallHangs:
		return Deadlock
	case s == verdict.Leak, s == verdict.CallsLeak, s == verdict.LostSlot: // LostSlot: a pool's slot is never freed
		return Leak
	case crash && !verdict.InTestCode(f):
		return Crash
	case needsTimers(choices):
		return Timing
	case crash:
		return TestCrash
	}
	return WrongResult
}

// NeedsLongDelays reports whether only a search with --long-delays reports a failure with these choices.
func NeedsLongDelays(f *explore.Failure, choices explore.Choices) bool {
	return gotest.NeedsLongDelay(choices) || gotest.NeedsDeadline(choices) && verdict.IsWrongResult(f)
}

// needsTimers reports whether a goroutine is delayed while timers fire.
func needsTimers(choices explore.Choices) bool {
	for key, answer := range choices {
		// A delay at a point (numbered from 1) lets timers fire for the time Kind.Stall.
		if d, ok := gotest.DelayOf(key, answer); ok && d.Point != 0 && d.Kind.Stall() > 0 {
			return true
		}
	}
	return false
}
