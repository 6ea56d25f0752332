// Package reports has races whose reports are checked.
package reports

import (
	"sync"
	"sync/atomic"
)

// Queue may send on its channel after Close has closed it.
type Queue struct {
	closed atomic.Bool
	Items  chan int
}

// Put adds an item unless the queue is closed, and calls added then.
func (q *Queue) Put(item int, added func()) {
	if q.closed.Load() {
		return
	}
	select {
	case q.Items <- item:
		added()
	default:
	}
}

// Close ends the queue.
func (q *Queue) Close() {
	q.closed.Store(true)
	close(q.Items)
}

// Registry publishes an entry before it is complete.
type Registry struct {
	mu    sync.Mutex
	ready atomic.Bool
	entry *string
}

// Register stores the entry.
func (r *Registry) Register(name string) {
	r.ready.Store(true)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entry = &name
}

// Lookup returns the entry if it is ready.
func (r *Registry) Lookup() (entry *string, ok bool) {
	if !r.ready.Load() {
		return nil, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.entry, true
}

// Notify sends a result if the caller still wants it. It leaks if the caller gives up between its two steps.
func Notify(wanted *atomic.Bool, result chan<- int) {
	if wanted.Load() {
		result <- 1
	}
}
