package account

// A Cause is something that windtunnel does to a run, and that can make a correct test fail. It is no Reason, so it
// gets into an account only through Apply.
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

// A Control finds out whether windtunnel has caused the failure of a trial. A trial is one run or several, with all
// that is needed to repeat them.
type Control[T any] struct {
	Cause   Cause
	Applies func(T) bool // nil for a control that always does
	// Run makes the control run. It also returns the trial that stands from now on.
	Run func(T) (T, Outcome)
}

// Apply applies controls in their order, each to the trial that the previous ones have left: a control run may have a
// failure of its own. It calls setAside for each trial whose failure does not stand, and returns the last trial.
func Apply[T any](trial T, setAside func(T, Reason), controls ...Control[T]) T {
	for _, c := range controls {
		if c.Applies != nil && !c.Applies(trial) {
			continue
		}
		next, outcome := c.Run(trial)
		if outcome != Stands {
			setAside(trial, [...]Reason{Gone: Reason(c.Cause), Unclear: Unconfirmed, Unrepeated: NotRepeated}[outcome])
		}
		trial = next
	}
	return trial
}
