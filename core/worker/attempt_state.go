package worker

// attemptState is the state of an attempt on this worker. It only moves down the list, and may skip states.
type attemptState uint8

const (
	// stateRunning: its engine runs.
	stateRunning attemptState = iota
	// stateStopping: its engine was requested to stop, and may still wait for replies to its requests.
	stateStopping
	// stateDraining: its engine has ended, and left a part of the plan for a successor to run. The manager is informed
	// once the gate has all entries, because the start of a successor depends on them.
	stateDraining
	// stateReporting: a task is reporting its end to the manager.
	stateReporting
	// stateReported: the manager knows its end, or needs no report of it.
	stateReported
)

// moveTo is the only function that changes the state. A state that is behind the current one is ignored: a report may
// get its response after it has become unnecessary.
func (a *attempt) moveTo(next attemptState) { a.state = max(a.state, next) }

// hasEnded reports whether the engine has ended and the last entry has been made.
func (a *attempt) hasEnded() bool { return a.state >= stateDraining }

// streamState is what the gate does with an attempt's stream, as far as the worker knows.
type streamState uint8

const (
	// streamOpen: the gate takes its entries.
	streamOpen streamState = iota
	// streamComplete: the gate has all entries, or does not know the stream. It needs nothing more.
	streamComplete
	// streamClosed: the gate takes no more entries, and waits for the total counts of the attempt.
	streamClosed
	// streamCounted: the gate has the total counts.
	streamCounted
)

// isClosed reports whether the gate has closed the stream.
func (s streamState) isClosed() bool { return s >= streamClosed }

// isComplete reports whether the manager and the gate need nothing more of the attempt, so that it can be forgotten.
func (a *attempt) isComplete() bool {
	if a.state != stateReported {
		return false
	}
	switch a.stream {
	case streamOpen:
		return a.outbox.Done()
	case streamClosed:
		return false
	default:
		return true
	}
}
