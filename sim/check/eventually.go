package check

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Healed describes a condition that must become true once the faults of a World are over.
type Healed struct {
	// Name describes the condition ("a write comes through"). It is the failure's key, so do not change it.
	Name string
	// Within is the time that the condition may take, in virtual time; it must be positive.
	Within time.Duration
	// Holds returns nil if the condition is true, and otherwise an error that says what is missing. It is
	// called after every step from the end of the faults, until it first returns nil. healed is the time of
	// that end, measured from the start of the run: use it to count only what was done since then.
	Holds func(healed time.Duration) error
	// From returns the time at which the faults end; nil means World.FaultsEnd. It may increase during the run.
	From func() time.Duration
	// Excused is called if the condition is not true in time, and reports whether this run need not meet it: a
	// cluster that has permanently lost its quorum makes no progress. Nil means that there is no excuse.
	Excused func() bool
}

// Eventually returns an invariant that fails if the condition does not become true in time. A run that ends
// earlier is not judged, nor is one that is excused. Both are counted, and a suite in which no run was judged
// fails. So let the workload continue until Within after World.FaultsEnd.
func Eventually(w *sim.World, healed Healed) Invariant {
	if healed.From == nil {
		healed.From = w.FaultsEnd
	}
	return &eventually{world: w, Healed: healed}
}

type eventually struct {
	Healed

	world     *sim.World
	faultsEnd time.Duration // the end of the faults, as far as known
	lastError error         // the latest error of Holds since faultsEnd
	held      bool          // the condition has become true
	excused   bool
}

// Name implements Invariant.
func (e *eventually) Name() string { return e.Healed.Name }

// Observe implements Invariant.
func (e *eventually) Observe(Observation) error { return nil }

// End implements Invariant.
func (e *eventually) End() error { return nil }

func (e *eventually) step() error {
	now := e.world.Now()
	if e.held || e.excused || now <= e.faultsEnd {
		return nil
	}
	if end := e.From(); end != e.faultsEnd {
		e.faultsEnd, e.lastError = end, nil
	}
	late := now > e.faultsEnd+e.Within
	if !late || e.lastError == nil { // after the faults, Holds is called at least once, even if it is late
		if now <= e.faultsEnd {
			return nil
		}
		e.lastError = e.Holds(e.faultsEnd)
		e.held = e.lastError == nil
	}
	if !late || e.held {
		return nil
	}
	e.excused = e.Excused != nil && e.Excused()
	if e.excused {
		return nil
	}
	return fmt.Errorf("not so %v after the last fault, which ended at +%v: %w", e.Within, e.faultsEnd, e.lastError)
}

// result returns the result of this run.
func (e *eventually) result() explore.Eventual {
	became := explore.Eventual{Name: e.Healed.Name}
	switch {
	case e.held:
		became.Held = 1
	case e.excused:
		became.Excused = 1
	default:
		became.Early = 1 // the run has ended before the deadline
	}
	return became
}
