package account

// A Cause is something that windtunnel does to a run, and that can make a correct test fail. It is no Reason, so it
// gets into an account only with the Outcome of a control run.
type Cause string

// The Outcome of a control run, which differs from the failing run in one Cause, and in nothing else.
type Outcome uint8

// The outcomes.
const (
	Stands     Outcome = iota // The control run has the failure, too.
	Gone                      // The control run has ended without the failure.
	Unclear                   // The control run has no result.
	Unrepeated                // The failure is gone, but nothing shows that it comes with the cause.
)

// After returns why a failure is set aside after a control run for the cause, or "" if the failure stands.
func (c Cause) After(o Outcome) Reason {
	return [...]Reason{Stands: "", Gone: Reason(c), Unclear: Unconfirmed, Unrepeated: NotRepeated}[o]
}

// A Control finds out whether windtunnel has caused a failure.
type Control[T Trial] struct {
	Cause   Cause
	Applies func(T) bool
	// Run makes the control run. It also returns the trial that stands from now on.
	Run func(T) (T, Outcome)
}

// A Trial is one run or several, with all that is needed to repeat them.
type Trial interface {
	Failures() int // the number of its runs that have failed
}

// Apply applies controls in their order, each to the trial that the previous ones have left: a control run may have a
// failure of its own. It returns the trial that stands in the end, and the failing runs that were set aside.
func Apply[T Trial](trial T, controls ...Control[T]) (_ T, aside Account) {
	for _, c := range controls {
		if !c.Applies(trial) {
			continue
		}
		next, outcome := c.Run(trial)
		if outcome != Stands {
			aside = aside.Plus(OfAside(c.Cause.After(outcome), trial.Failures()))
		}
		trial = next
	}
	return trial, aside
}
