// A worker finds its queue empty and then marks itself idle. A job that arrives between the two wakes nobody.
package bug

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/hard/internal/service"
)

type queue struct {
	mu         sync.Mutex
	jobs       int
	idle       atomic.Bool
	wake, stop chan struct{}
}

func (q *queue) push() {
	q.mu.Lock()
	q.jobs++
	q.mu.Unlock()
	if q.idle.Load() {
		select {
		case q.wake <- struct{}{}:
		default:
		}
	}
}

func (q *queue) pop() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	found := q.jobs > 0
	q.jobs = max(q.jobs-1, 0)
	return found
}

func (q *queue) work(fixed bool) {
	for {
		for q.pop() {
		}
		q.idle.Store(true)
		if !fixed || !q.pop() {
			select {
			case <-q.wake:
			case <-q.stop:
				return
			}
		}
		q.idle.Store(false)
	}
}

func run(t *testing.T, fixed bool) {
	q, s := &queue{wake: make(chan struct{}, 1), stop: make(chan struct{})}, service.Start(t)
	go q.work(fixed)
	defer close(q.stop)
	s.Handle("submit", func(string) any { q.push(); return "" })
	s.Repeat(14, func(i int) { s.Call("submit", i) })
	s.Call("submit", "a")
	s.Call("submit", "b")
	time.Sleep(300 * time.Millisecond)
	if q.pop() {
		t.Fatal("a job waits, and the worker sleeps")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
