// Package leaf has leaf locks: locks under which nothing waits. They do not hide data races from sim.Config.DataRaces.
//
// If a task takes a lock twice and no other task runs in between, its accesses in between look synchronized with all
// other users of the lock. The package's two locks avoid that in different ways: some runs switch tasks before a Mutex
// is locked, and the race detector does not see a Guard (guard_race.go) at all. In production both are a sync.Mutex.
package leaf

import "sync"

// notifier is the part of core.Signal that this package uses.
type notifier interface{ Notify() }

// Mutex is a sync.Mutex with an optional interleaving point before Lock. The zero value has no such point.
type Mutex struct {
	unlocked Edge       // the happens-before edge from Unlock to Mutex.Query; see guard_race.go
	mu       sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
	point    func()     // nil, except in a simulated run that switches tasks before leaf locks
	isAlone  bool       // a simulator runs one task at a time, and nothing else takes the lock, so mu stays unused
}

// Attach gives the lock its interleaving point if signal is a simulated core.Signal. Call it before the first Lock.
func (m *Mutex) Attach(signal notifier) {
	if simulated, is := signal.(interface{ LeafLocks() (func(), bool) }); is {
		m.point, m.isAlone = simulated.LeafLocks()
	}
}

// Lock locks m. Other tasks may run first.
func (m *Mutex) Lock() {
	m.Yield()
	m.lockNow()
}

// Yield lets other tasks run wherever Lock would.
func (m *Mutex) Yield() {
	if m.point != nil {
		m.point()
	}
}

// lockNow locks m without a task switch.
func (m *Mutex) lockNow() {
	if !m.isAlone {
		m.mu.Lock()
	}
}

// Unlock unlocks m.
func (m *Mutex) Unlock() {
	if !m.isAlone {
		m.unlocked.Release()
		m.mu.Unlock()
	}
}
