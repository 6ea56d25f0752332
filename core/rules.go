package core

import "context"

// Rules are the invariants and obligations of a part of a node. A simulated run fails as soon as one is broken, even if
// a retry or a timeout would hide the mistake from the node's peers. Checking them does not change the run.
//
// The functions that Rules call may read the node's state without its locks, because no other task runs meanwhile. They
// must not change that state, and may use only the clock of the Env.
//
// In production, NewRules returns nil. Compare with nil before you call a method, so that no closure is allocated.
// Only the simulator implements this interface, and it may gain methods.
type Rules interface {
	// Assert fails the run unless an invariant holds. The name identifies the failure, so it must be constant.
	Assert(holds bool, name string)
	// AfterStep registers check to be called after each step of any task of the node.
	AfterStep(check func())
	// BeforeSleep registers check to be called whenever the loop begins to sleep. The loop is the task that sleeps on
	// the Signal given to NewRules. BeforeSleep is for state that only the loop changes.
	BeforeSleep(check func())
	// Owe incurs an obligation. It is checked after each step of the node, until it is done.
	Owe(Obligation)
	// Runs reports whether the node has a task with this name.
	Runs(task string) bool
	// Awake reports whether the loop has not begun to sleep, or has been notified since.
	Awake() bool
	// WakesBy reports whether the loop is awake, or will be woken by its timer at most 2 ms after the given instant. An
	// instant in the past counts as now. The timer counts from when the loop last woke, because the loop may have read
	// the clock then.
	WakesBy(Instant) bool
	// AllowSpuriousWakeUps declares that the loop checks everything again, whatever has woken it, and postpones nothing
	// without a timer. The simulator may then wake it without a reason. See sim.Config.SpuriousWakeUps.
	AllowSpuriousWakeUps()
}

// Obligation is something that a node owes, such as a response or a call. Until it is done, something must serve it:
// the loop while that is awake, and otherwise a task or a timer.
type Obligation struct {
	Name    string      // identifies the failure, so it must be constant: "the backup gets every write"
	Subject string      // for the report, such as a key; it may be empty
	Done    func() bool // reports whether the obligation was met, or is no longer needed
	Served  func() bool // reports whether a task or timer serves it; nil if only the loop can
}

// NewRules returns rules that apply until ctx ends, or nil if env checks none. Their loop is the task that sleeps on
// wake, which is a Signal of env. If wake is nil, they have no loop. A loop that has returned never wakes, and its
// rules end with their last obligation.
func NewRules(ctx context.Context, env Env, wake Signal) Rules {
	type simulator interface {
		NewRules(context.Context, Signal) Rules
	}
	// Find the simulator through a Signal: a test may wrap the Env, but its Signals are still the simulator's.
	from := wake
	if from == nil {
		from = env.NewSignal()
	}
	if s, is := from.(simulator); is {
		return s.NewRules(ctx, wake)
	}
	return nil
}
