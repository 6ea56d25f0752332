//go:build race

package leaf

import (
	"sync"

	"github.com/windtunnel/windtunnel/internal/base/detector"
)

// Guard guards the state of a type that synchronizes tasks. A sync.Mutex would order all users of that type, such as
// two readers of a read-write lock, and so hide their data races. In a run with sim.Config.DataRaces, the holder of a
// Guard is hidden from the race detector, and the type announces only the order that it promises.
type Guard struct {
	holder detector.Visibility // the holder's visibility to the race detector before Lock
	mu     sync.Mutex          //simvet:allow leaf lock: nothing waits or yields under it
}

// Lock locks g.
func (g *Guard) Lock() {
	holder := detector.HideInternals()
	g.mu.Lock()
	g.holder = holder
}

// Unlock unlocks g.
func (g *Guard) Unlock() {
	holder := g.holder
	g.mu.Unlock()
	holder.Restore()
}

// Edge is a happens-before edge for the race detector: what a task did before Edge.Release happens before what another
// task does after a later Guard.Acquire.
type Edge = detector.Edge

// Acquire makes all that preceded the releases of e happen before what the holder of g does next.
func (g *Guard) Acquire(e *Edge) { g.holder.Acquire(e) }

// Acquire is Guard.Acquire for a caller that holds no Guard.
func Acquire(e *Edge) {
	caller := detector.HideInternals()
	defer caller.Restore()
	caller.Acquire(e)
}

// Channel has the happens-before order of a buffered channel. A send happens before the receive of its item. That
// receive happens before the completion of the send that reuses the item's slot in the buffer.
type Channel struct{ sends, receives sequence }

// Send announces that the holder of g has added an item to a queue with the given capacity.
func (g *Guard) Send(c *Channel, capacity int) {
	g.acquireNumber(&c.receives, c.sends.release()-capacity)
}

// Receive announces that the holder of g has taken the oldest item.
func (g *Guard) Receive(c *Channel) { g.acquireNumber(&c.sends, c.receives.release()) }

// sequence numbers the operations at one end of a channel.
type sequence struct {
	count int
	edges map[int]*Edge // the operations of simulated tasks that are not acquired yet, by number
}

// release adds an operation of the caller, and returns its number.
func (s *sequence) release() int {
	s.count++
	if detector.IsTask() {
		if s.edges == nil {
			s.edges = map[int]*Edge{}
		}
		s.edges[s.count] = new(Edge)
		s.edges[s.count].Release()
	}
	return s.count
}

// acquireNumber acquires the edge of the operation of s with that number, if it has an edge.
func (g *Guard) acquireNumber(s *sequence, number int) {
	if e := s.edges[number]; e != nil {
		delete(s.edges, number)
		g.Acquire(e)
	}
}

// Notify notifies a signal that its waiter has handed over under a Guard. The detector has not seen that handover, so
// it must not see the access to the signal either.
func Notify(signal notifier) {
	defer detector.HideInternals().Restore()
	signal.Notify()
}

// Wake is like Notify, but creates no happens-before edge from the caller to the waiter. The caller holds a Guard.
func Wake(signal notifier) {
	if simulated, is := signal.(interface{ NotifyUnordered() }); is {
		simulated.NotifyUnordered()
		return
	}
	signal.Notify()
}

// Query calls f while it holds m, without a task switch. f must not change what m guards. For the race detector, the
// caller is ordered after the earlier holders of m, but later holders are not ordered after the caller.
func (m *Mutex) Query(f func()) {
	caller := detector.HideInternals()
	defer caller.Restore()
	m.mu.Lock()
	defer m.mu.Unlock()
	caller.Acquire(&m.unlocked)
	f()
}
