package account

// A Control finds out whether windtunnel has caused a failure. Its run differs from the failing one in the one thing
// that Reason names, and in nothing else. No failure stops counting without such a run.
type Control[T Trial] struct {
	Reason  Reason
	Applies func(failed T) bool
	// Run makes the control run. It returns the trial that stands from now on, and whether the failure is set aside.
	Run func(failed T) (next T, setAside bool)
}

// A Trial is a run with all that is needed to repeat it.
type Trial interface{ Fails() bool }

// Apply applies controls in their order while a trial fails, because a control run may have a failure of its own. It
// returns the trial that stands in the end, and a reason for each failure that was set aside.
func Apply[T Trial](controls []Control[T], trial T) (_ T, reasons []Reason) {
	for _, c := range controls {
		if !trial.Fails() || !c.Applies(trial) {
			continue
		}
		var setAside bool
		trial, setAside = c.Run(trial)
		if setAside {
			reasons = append(reasons, c.Reason)
		}
	}
	return trial, reasons
}
