// Package detector controls Go's race detector, so that it sees simulated tasks as the goroutines that they are in
// production.
//
// During a Session, the goroutines of one simulation take turns. The detector ignores the memory accesses and the
// synchronization of a hidden goroutine. Each goroutine first calls HideGoroutine, so that the handovers do not count
// as synchronization. The goroutine whose turn it is calls Enter, and calls Reveal before it runs the code under test.
// Hide, Reveal and the methods of an Edge affect only that goroutine, so any code may call them.
//
// Go has no interface for most of this. tsan.go has all that the package knows about the inside of the detector and of
// package sync. It is built only for the systems and releases of Go on which it is tested; elsewhere Begin fails.
//
// To add a release of Go, raise the build constraints in this package, and run ".ci/run race" and "make arm64
// PARTS=detector".
//
//simvet:outside it is part of the simulator
package detector

import "sync"

// Config has the options of a Session.
type Config struct {
	KeepsPools     bool // Enter does not empty each sync.Pool
	ShowsInternals bool // HideInternals hides nothing
}

// Mutex guards the state of a check that tasks call. Unlike a sync.Mutex it does not order the tasks, which would hide
// their data races. Outside a Session it is a sync.Mutex.
type Mutex struct {
	before Visibility // the visibility that the holder of mu had before Lock
	mu     sync.Mutex
}

// Lock locks m, and hides the running task until Unlock.
func (m *Mutex) Lock() {
	before := Hide()
	m.mu.Lock()
	m.before = before
}

// Unlock unlocks m.
func (m *Mutex) Unlock() {
	before := m.before
	m.mu.Unlock()
	before.Restore()
}
