//go:build !race

package leaf

import "sync"

// Guard is a sync.Mutex in this build. See guard_race.go for what the names of this file mean.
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

// Notify notifies signal.
func Notify(signal notifier) { signal.Notify() }

// Wake notifies signal.
func Wake(signal notifier) { signal.Notify() }

// Query calls f while it holds m. It is not an interleaving point.
func (m *Mutex) Query(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}
