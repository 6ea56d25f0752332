package run

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/gotest/deadline"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// deadlineEvery says that one unguided run in this many may delay a goroutine until a timer fires. A run is unguided if
// its seed draws all its delays.
const deadlineEvery = 8

// deadlineFrequency returns overlay.Strategy.Deadline for the unguided run of a seed: one in that many points with a
// pending timer is delayed until the timer fires, or none if it is 0. A run has at most one such delay. A longer test
// draws it less often, or else the delay would always be near the test's beginning. A test that generates programs with
// package ops, or that starts a cluster, gets no such delay.
func (t Test) deadlineFrequency(seed uint64) uint64 {
	if seed == 0 || seed>>10%deadlineEvery != 0 || t.Programs || t.Cluster {
		return 0
	}
	return max(t.Points/4, 2)
}

// isDeadline reports whether a delay lasts until a timer fires. At point 0, Kind is a scheduling priority instead.
func isDeadline(d overlay.Delay) bool { return d.Point != 0 && d.Kind == overlay.Deadline }

// drawsDeadline is like isDeadline, for a target: source lines at which a run draws delays. If Ranks is set, Kind is a
// scheduling priority instead.
func drawsDeadline(t shm.Target) bool { return t.Ranks == 0 && t.Kind == shm.Deadline }

// withoutDelays returns the settings of a run without the delays of the kind from, and without all longer delays. It
// also keeps the run from drawing a delay until a timer fires.
func withoutDelays(p overlay.Run, from overlay.Kind) overlay.Run {
	p.Strategy.Deadline = 0
	p.Delays = slices.DeleteFunc(slices.Clone(p.Delays), func(d overlay.Delay) bool {
		return d.Point != 0 && d.Kind >= from
	})
	p.Targets = slices.DeleteFunc(slices.Clone(p.Targets), func(t shm.Target) bool {
		return t.Ranks == 0 && t.Kind >= uint64(from)
	})
	return p
}

// classOf classifies the failure of a run.
func classOf(r Result) deadline.Class {
	switch s := verdict.SymptomOf(r.Failure); {
	case verdict.IsWrongResult(r.Failure) && !r.Failure.Invariant && deadline.LosesSlot(r.Result):
		return deadline.LostSlot // the goroutine has leaked a slot of a semaphore or a pool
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

// IsFault reports whether a failure is a data race, or a crash in which the runtime or package sync rejects an
// operation.
func IsFault(f *explore.Failure) bool {
	if s := verdict.SymptomOf(f); s == verdict.DataRace || s == verdict.FatalError {
		return true
	}
	messages := []string{"runtime error: ", "send on closed channel", "close of ", "assignment to entry", "sync: "}
	return slices.ContainsFunc(messages, func(m string) bool { return strings.HasPrefix(f.Message, "panic: "+m) })
}
