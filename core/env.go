package core

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"
)

// Env is a node's interface to the outside world. Its methods may be called from any task of that node.
//
// Contexts made by an Env (Context, WithCancel, WithTimeout and their children from package context) are
// cancelled synchronously. Waiting with any other context works, but its end may be noticed later.
type Env interface {
	Clock
	Network

	// Context returns a context that ends when the node is shut down. A crash does not end it: a crash ends
	// the tasks.
	Context() context.Context
	// WithCancel returns a child of parent. Code that uses core must create cancellable contexts only with WithCancel
	// and WithTimeout.
	WithCancel(parent context.Context) (context.Context, context.CancelFunc)

	// Go starts a task, which ends when its node dies. Its name must be stable and say what the task is for
	// ("job/j1"): a name with a counter could differ between runs, and recorded choices would no longer match.
	Go(name string, f func())
	// Rand returns this node's random number generator. It is safe for concurrent use by the node's tasks.
	Rand() *rand.Rand
	// NewLocker returns a lock that the simulator's scheduler controls. Do not wait for the network or for time
	// while holding it.
	NewLocker() sync.Locker
	// NewSignal returns a Signal for one waiting task.
	NewSignal() Signal
	// Yield is a named interleaving point, free in production.
	Yield(point string)
	// Rare reports whether the program should take a rare branch at a point: keep a short queue, use a short
	// timeout, send small pieces. The caller must work correctly in both cases. A point is named by its package
	// and what is rare ("gate/short-push-log"), and is used at one place of the program only, so that the name
	// identifies the place. The result is the same for every node and every call of a run. A simulator that takes
	// rare branches draws it at the first call; otherwise it is false. In production it is false and free. Rare
	// is not an interleaving point.
	Rare(point string) bool
	// Note records a fact for the trace and for invariants. In production it is free, or a debug log line.
	Note(Event)
	// Log is this node's logger.
	Log() *slog.Logger
}

// Instant is monotonic time: nanoseconds since this node booted. It may drift from real time but never
// jumps and never goes backwards. It has no meaning for another node and is never sent to one.
type Instant int64

// Add returns the instant d later; it saturates at the ends of the range.
func (t Instant) Add(d time.Duration) Instant {
	sum := t + Instant(d)
	if d > 0 && sum < t {
		return Instant(1<<63 - 1)
	}
	if d < 0 && sum > t {
		return Instant(-1 << 63)
	}
	return sum
}

// Sub returns the time from u to t.
func (t Instant) Sub(u Instant) time.Duration { return time.Duration(t - u) }

// Forever is a duration that never elapses, for Signal.Wait and WithTimeout.
const Forever = time.Duration(1<<63 - 1)

// Clock is a node's source of time.
type Clock interface {
	// Now returns the monotonic time.
	Now() Instant
	// Wall returns the node's time of day: UTC, without a monotonic clock reading. It may be wrong, drift, and
	// jump forwards or backwards.
	Wall() time.Time
	// Sleep returns nil after d of monotonic time, or context.Cause(ctx) as soon as ctx ends. It is an interleaving
	// point even if d is zero or less.
	Sleep(ctx context.Context, d time.Duration) error
	// WithTimeout returns a child of parent that ends with context.DeadlineExceeded after d of monotonic time.
	WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc)
}

// Signal wakes one waiting task. Any task may call Notify. A notification is remembered until the next Wait;
// several notifications before a Wait count as one.
type Signal interface {
	Notify()
	// Wait returns nil when notified, ErrElapsed after d of monotonic time, or context.Cause(ctx) when ctx ends. A
	// remembered notification takes precedence over both, so none is lost when they coincide. If d is zero or
	// less, Wait does not block. Calling Wait while another task waits is a programming error and panics.
	Wait(ctx context.Context, d time.Duration) error
}

// Event is a typed fact about a run. Invariants select events by type switch; a trace shows their text.
type Event interface {
	// AppendText appends a short description of the fact ("level NONE -> REJECT"). Equal facts must append equal
	// bytes, because a trace's hash includes them.
	AppendText(b []byte) []byte
}
