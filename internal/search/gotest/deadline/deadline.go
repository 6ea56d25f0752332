// Package deadline judges runs in which a goroutine was delayed until a timer fired (overlay.Deadline).
//
// Such a delay makes an operation time out, and most tests do not expect that: they fail a check, their watchdog
// panics, or they wait for a reply that is never sent. None of this is a bug. A failure counts only if the test
// tolerates the timeout itself, and fails only because the timeout comes between two particular steps. [Judge] decides
// that from the run, or asks for a control run in which the same timer fires before the goroutine's first step.
//
// All functions here are pure.
package deadline

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Class is the kind of a failure, as far as it matters here.
type Class int

// The classes of failures.
const (
	// WrongResult is a failed check or a broken assertion. It also covers any failure that follows in the same run.
	WrongResult Class = iota
	// LostSlot is a failed check in a run in which the delayed goroutine has taken a slot of a semaphore or a pool (a
	// buffered channel), and has never returned it.
	LostSlot
	Hang
	Leak
	// Fault is a data race, a fatal error, or a panic of the runtime, such as a send on a closed channel.
	Fault
	// Abort is a call of panic or os.Exit.
	Abort
)

// Failure is how a run has failed.
type Failure struct {
	Class      Class
	InTestCode bool // The failing line is in a test file.
}

// Ruling says whether a failure is reported.
type Ruling int

// The rulings.
const (
	Dismiss      Ruling = iota // a consequence of the timeout
	Count                      // a bug
	NeedsControl               // a bug if the test passes with the delays of [Control]
)

// Judge rules on the failure of a run that has an overlay.Deadline delay. The run must have recorded its visits, the
// passes of goroutines through points.
func Judge(f Failure, r overlay.Result) Ruling {
	switch {
	case f.Class == WrongResult:
		return Dismiss
	case f.Class == LostSlot, f.Class == Hang: // Both are reported at a line of the test, wherever their cause is.
		return NeedsControl
	case f.InTestCode:
		return Dismiss
	case f.Class == Leak: // The test has passed, so it tolerates the timeout.
		return Count
	// A watchdog in a helper package has timed out waiting for the delayed goroutine.
	case f.Class == Abort && !resumes(r.Visits):
		return Dismiss
	}
	return NeedsControl
}

// Possible reports whether a run has had a point at which a goroutine could be delayed until a timer fires.
func Possible(r overlay.Result) bool {
	return slices.ContainsFunc(r.Visits, func(v shm.Visit) bool { return v.Timer != 0 })
}

// Taken reports whether a run has delayed a goroutine until a timer fired.
func Taken(r overlay.Result) bool { return slices.ContainsFunc(r.Delays, isDeadline) }

func isDeadline(d overlay.Taken) bool { return d.Point != 0 && d.Kind == overlay.Deadline }

// split returns the visit (the recorded pass through a point) at which the delay began, and the visits before and after
// it. ok is false if that visit was not recorded.
func split(visits []shm.Visit) (before []shm.Visit, hold shm.Visit, after []shm.Visit, ok bool) {
	at := slices.IndexFunc(visits, func(v shm.Visit) bool { return v.Access == shm.Holds })
	if at < 0 {
		return nil, hold, nil, false
	}
	return visits[:at], visits[at], visits[at+1:], true
}

// resumes reports whether the delayed goroutine has continued before the run ended.
func resumes(visits []shm.Visit) bool {
	_, hold, after, _ := split(visits)
	return slices.ContainsFunc(after, func(v shm.Visit) bool { return v.Goroutine == hold.Goroutine })
}

// Control returns the delays of the control run. In it, the goroutine is delayed until the same timer fires, but from
// the first point at which that was possible. ok is false if the failing run was already delayed at that point.
func Control(r overlay.Result) (delays []overlay.Delay, ok bool) {
	before, hold, _, _ := split(r.Visits)
	first := slices.IndexFunc(before, func(v shm.Visit) bool {
		return v.Goroutine == hold.Goroutine && v.Timer == hold.Timer
	})
	if first < 0 {
		return nil, false
	}
	moved := overlay.Delay{Goroutine: hold.Goroutine, Point: before[first].Point, Kind: overlay.Deadline}
	for _, d := range r.Delays {
		if isDeadline(d) {
			break // Later delays apply only to the events after the original timeout.
		}
		if d.Goroutine != moved.Goroutine || d.Point < moved.Point {
			delays = append(delays, d.Delay)
		}
	}
	return append(delays, moved), true
}
