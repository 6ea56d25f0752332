package blocking

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// RWLock is held by any number of readers or by one writer. While a writer waits, no new reader gets it. So a
// continuous stream of writers starves readers, and a task that holds the lock for reading must not call RLock
// again, because a writer may have started to wait in between.
type RWLock struct {
	env core.Env

	// a mutex that tells the race detector only about the two edges below
	mu      leaf.Guard
	written leaf.Edge // happens-before edge for the race detector, released by Unlock
	read    leaf.Edge // likewise, released by RUnlock
	writing bool
	reading int
	writers waitQueue // writers that wait
	readers waitQueue // readers that wait
}

// NewRWLock returns an unlocked lock.
func NewRWLock(env core.Env) *RWLock { return &RWLock{env: env} }

// Lock waits until nobody holds the lock, and takes it for writing. It returns context.Cause(ctx) if ctx ends
// first.
func (l *RWLock) Lock(ctx context.Context) error {
	_, err := await(ctx, l.env, "lock", []Case{writer{l}})
	return err
}

// RLock waits until no writer holds the lock or waits for it, and takes it for reading. It returns
// context.Cause(ctx) if ctx ends first.
func (l *RWLock) RLock(ctx context.Context) error {
	_, err := await(ctx, l.env, "read lock", []Case{reader{l}})
	return err
}

// TryLock takes the lock for writing if that is possible without waiting.
func (l *RWLock) TryLock() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writing || l.reading > 0 {
		return false
	}
	l.writing = true
	l.mu.Acquire(&l.written)
	l.mu.Acquire(&l.read)
	return true
}

// TryRLock takes the lock for reading if that is possible without waiting.
func (l *RWLock) TryRLock() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writing || len(l.writers.signals) > 0 {
		return false
	}
	l.reading++
	l.mu.Acquire(&l.written)
	return true
}

// Unlock releases a lock that is held for writing. Any task may call it. It panics if no writer holds the lock.
func (l *RWLock) Unlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.writing {
		panic("blocking: Unlock of an RWLock that no writer holds")
	}
	l.writing = false
	l.written.Release()
	l.wake()
}

// RUnlock releases a lock that is held for reading. Any task may call it. It panics if no reader holds the lock.
func (l *RWLock) RUnlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reading == 0 {
		panic("blocking: RUnlock of an RWLock that no reader holds")
	}
	l.reading--
	l.read.Release()
	l.wake()
}

// wake notifies tasks that can take the lock now. The caller holds mu.
func (l *RWLock) wake() {
	switch {
	case l.writing:
	case len(l.writers.signals) == 0:
		l.readers.wake()
	case l.reading == 0:
		l.writers.wake()
	}
}

func (l *RWLock) enlist(in *waitQueue, signal core.Signal) {
	l.mu.Lock()
	defer l.mu.Unlock()
	in.enlist(signal)
}

// leave removes a waiter and wakes others: a reader when the last waiting writer gives up, and the next reader
// when a reader has the lock.
func (l *RWLock) leave(in *waitQueue, signal core.Signal) {
	l.mu.Lock()
	defer l.mu.Unlock()
	in.leave(signal)
	l.wake()
}

// writer is the Case that takes the lock for writing.
type writer struct{ lock *RWLock }

func (w writer) attempt() (bool, error)    { return w.lock.TryLock(), nil }
func (w writer) enlist(signal core.Signal) { w.lock.enlist(&w.lock.writers, signal) }
func (w writer) leave(signal core.Signal)  { w.lock.leave(&w.lock.writers, signal) }

// reader is the Case that takes the lock for reading.
type reader struct{ lock *RWLock }

func (r reader) attempt() (bool, error)    { return r.lock.TryRLock(), nil }
func (r reader) enlist(signal core.Signal) { r.lock.enlist(&r.lock.readers, signal) }
func (r reader) leave(signal core.Signal)  { r.lock.leave(&r.lock.readers, signal) }
