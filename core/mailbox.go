package core

import (
	"context"

	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// Mailbox is a bounded queue that belongs to one task. Any task may put items; the task that owns the signal
// takes them. Put does not wait when the mailbox is full: it returns false.
type Mailbox[T any] struct {
	signal Signal
	bound  int

	mu      leaf.Mutex
	items   []T // ring buffer: count items, starting at head
	head    int
	count   int
	refused uint64
}

// NewMailbox returns a mailbox that holds up to bound items (at least 1) and notifies signal of each. Several
// mailboxes may share one task's signal.
func NewMailbox[T any](signal Signal, bound int) *Mailbox[T] {
	m := &Mailbox[T]{signal: signal, bound: max(bound, 1)}
	m.mu.Attach(signal) // lets the simulator switch tasks at this lock
	return m
}

// Put adds an item, or returns false and counts it as refused when the mailbox is full.
func (m *Mailbox[T]) Put(item T) bool {
	// Only the simulator's signal has Refuses, by which it fakes a full mailbox; see sim.SiteFaults.
	simulated, is := m.signal.(interface{ Refuses() bool })
	isRefused := is && simulated.Refuses()
	m.mu.Lock()
	if m.count == m.bound || isRefused {
		m.refused++
		m.mu.Unlock()
		return false
	}
	m.push(item)
	m.mu.Unlock()
	m.signal.Notify() // after Unlock, so that the woken task finds the item, and the lock free
	return true
}

// push doubles the ring buffer when it is full, so that a large bound takes no memory until it is needed.
func (m *Mailbox[T]) push(item T) {
	if m.count == len(m.items) {
		grown := make([]T, min(max(2*len(m.items), 4), m.bound))
		for i := range m.count {
			grown[i] = m.items[(m.head+i)%len(m.items)]
		}
		m.items, m.head = grown, 0
	}
	m.items[(m.head+m.count)%len(m.items)] = item
	m.count++
}

// TryTake returns the oldest item, if there is one. It never waits.
func (m *Mailbox[T]) TryTake() (item T, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.count == 0 {
		return item, false
	}
	var zero T
	item, m.items[m.head] = m.items[m.head], zero
	m.head = (m.head + 1) % len(m.items)
	m.count--
	return item, true
}

// Take waits for an item on the mailbox's own signal. It returns context.Cause(ctx) if ctx ends first, but an
// available item takes precedence. Use it in a task that waits for nothing else.
func (m *Mailbox[T]) Take(ctx context.Context) (T, error) {
	for {
		if item, ok := m.TryTake(); ok {
			return item, nil
		}
		if err := m.signal.Wait(ctx, Forever); err != nil {
			var zero T
			return zero, err
		}
	}
}

// Len returns the number of items in the mailbox.
func (m *Mailbox[T]) Len() (count int) {
	m.mu.Query(func() { count = m.count }) // Query holds the lock without letting the simulator switch tasks
	return count
}

// Bound returns the maximum number of items.
func (m *Mailbox[T]) Bound() int { return m.bound }

// Refused returns the number of items that Put refused.
func (m *Mailbox[T]) Refused() (count uint64) {
	m.mu.Query(func() { count = m.refused })
	return count
}
