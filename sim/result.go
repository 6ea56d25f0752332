package sim

// Failure returns why the run failed, as Run does; nil if it has not failed so far.
func (w *World) Failure() *Failure {
	if w.blocked != nil { // the watchdog has aborted the World
		return w.blocked
	}
	return w.failure
}
