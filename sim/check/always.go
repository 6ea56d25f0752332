package check

import "slices"

// Always returns an invariant that is checked after every step: holds returns an error that says what is wrong,
// or nil. If the check is expensive, use a Scanner instead; for a property of one place in a program, use an
// assertion there.
func Always(name string, holds func() error) Invariant { return always{name, holds} }

type always struct {
	name  string
	holds func() error
}

// Name implements Invariant.
func (a always) Name() string { return a.name }

// Observe implements Invariant.
func (a always) Observe(Observation) error { return nil }

// End implements Invariant.
func (a always) End() error { return nil }

func (a always) step() error { return a.holds() }

// isAlways reports whether Always made the invariant of this name.
func (j *Judge) isAlways(name string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.ContainsFunc(j.invariants, func(i Invariant) bool {
		a, is := i.(always)
		return is && a.name == name
	})
}

// stepper is an invariant that examines state after every step.
type stepper interface{ step() error }

func checksEveryStep(i Invariant) bool {
	_, is := i.(stepper)
	return is
}

func step(i Invariant) error {
	if s, ok := i.(stepper); ok {
		return s.step()
	}
	return nil
}
