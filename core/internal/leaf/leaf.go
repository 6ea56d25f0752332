// Package leaf has a lock under which nothing waits, and before which a simulated run may switch tasks.
//
// The switch exposes data races. If a task takes the lock twice and no other task runs in between, its accesses in
// between look synchronized with all other users of the lock. Only some runs with sim.Config.DataRaces switch there.
// In production the lock is a sync.Mutex.
package leaf

import "sync"

// Mutex is a sync.Mutex with an optional interleaving point. The zero value has none.
type Mutex struct {
	mu    sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
	point func()     // nil, except in a simulated run with finer steps
}

// Attach gives the lock its interleaving point if signal is a simulated core.Signal. Call it before the first Lock.
func (m *Mutex) Attach(signal interface{ Notify() }) {
	if simulated, is := signal.(interface{ FinerPoint() func() }); is {
		m.point = simulated.FinerPoint()
	}
}

// Lock locks m. Other tasks may run first.
func (m *Mutex) Lock() {
	if m.point != nil {
		m.point()
	}
	m.mu.Lock()
}

// LockNow locks m without a switch, as in a query that rules and invariants make.
func (m *Mutex) LockNow() { m.mu.Lock() }

// Unlock unlocks m.
func (m *Mutex) Unlock() { m.mu.Unlock() }
