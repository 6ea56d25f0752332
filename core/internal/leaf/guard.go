//go:build !race

package leaf

import "sync"

// Guard guards the state of a type that synchronizes tasks. In this build, without the race detector, it is a plain
// sync.Mutex. In guard_race.go, the types and functions of this file tell the detector about happens-before edges.
type Guard struct {
	mu sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
}

// Lock locks g.
func (g *Guard) Lock() { g.mu.Lock() }

// Unlock unlocks g.
func (g *Guard) Unlock() { g.mu.Unlock() }

// Edge is a happens-before edge for the race detector. It is empty in this build.
type Edge struct{}

// Channel has the happens-before edges of a queue for the race detector. It is empty in this build.
type Channel struct{}

// Release does nothing.
func (*Edge) Release() {}

// Acquire does nothing.
func (*Guard) Acquire(*Edge) {}

// Acquire does nothing.
func Acquire(*Edge) {}

// Send does nothing.
func (*Guard) Send(*Channel, int) {}

// Receive does nothing.
func (*Guard) Receive(*Channel) {}

// Notify notifies signal. With the race detector, it also hides that access to signal.
func Notify(signal notifier) { signal.Notify() }

// Wake is like Notify. With the race detector, it creates no happens-before edge from the caller to the waiter.
func Wake(signal notifier) { signal.Notify() }

// Query calls f while it holds m. Unlike with Lock, the simulator does not switch to another task here.
func (m *Mutex) Query(f func()) {
	m.lockNow()
	defer m.Unlock()
	f()
}
