// Package kinds has a type with a concurrency bug for each kind of finding. Each takes a while between a check and what
// depends on it, so that the bug shows whenever the calls overlap.
package kinds

import (
	"crypto/rand"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

const while = 20 * time.Millisecond

// Closer closes its channel twice: a call panics.
type Closer struct {
	closed atomic.Bool
	done   chan struct{}
}

// NewCloser returns a Closer.
func NewCloser() *Closer { return &Closer{done: make(chan struct{})} }

func (c *Closer) Close() {
	if !c.closed.Load() {
		time.Sleep(while)
		c.closed.Store(true)
		close(c.done)
	}
}

// Queue sends on a closed channel in a goroutine of its own: the process crashes.
type Queue struct {
	closed atomic.Bool
	out    chan int
}

// NewQueue returns a Queue.
func NewQueue(size int) *Queue { return &Queue{out: make(chan int, size)} }

func (q *Queue) Put(n int) {
	if !q.closed.Load() {
		go func() {
			time.Sleep(while)
			q.out <- n
		}()
		time.Sleep(2 * while)
	}
}

func (q *Queue) Close() {
	if q.closed.CompareAndSwap(false, true) {
		close(q.out)
	}
}

// Accounts take two locks in both orders: calls never return.
type Accounts struct{ a, b sync.Mutex }

func inOrder(first, second *sync.Mutex) {
	first.Lock()
	defer first.Unlock()
	time.Sleep(while)
	second.Lock()
	defer second.Unlock()
}

func (s *Accounts) AtoB() { inOrder(&s.a, &s.b) }
func (s *Accounts) BtoA() { inOrder(&s.b, &s.a) }

// Worker starts a goroutine that Stop has missed: it is left.
type Worker struct {
	mu      sync.Mutex
	stopped bool
	stop    chan struct{}
}

func (w *Worker) Start() {
	w.mu.Lock()
	stopped := w.stopped || w.stop != nil
	w.mu.Unlock()
	if stopped {
		return
	}
	time.Sleep(while)
	stop := make(chan struct{})
	go func() { <-stop }()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stop = stop
}

func (w *Worker) Stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stop != nil && !w.stopped {
		close(w.stop)
	}
	w.stopped = true
}

// Pool lends one resource twice: results are wrong.
type Pool struct{ lent atomic.Bool }

// Resource is what a Pool lends.
type Resource struct{ pool *Pool }

// ErrLent reports that the resource is in use.
var ErrLent = errors.New("lent")

func (p *Pool) Acquire() (*Resource, error) {
	if p.lent.Load() {
		return nil, ErrLent
	}
	time.Sleep(while)
	p.lent.Store(true)
	return &Resource{p}, nil
}

func (r *Resource) Release() { r.pool.lent.Store(false) }

// Counter loses an addition: the state in the end is wrong.
type Counter struct{ n atomic.Int64 }

func (c *Counter) Add(n int) {
	sum := c.n.Load() + int64(n)
	time.Sleep(while)
	c.n.Store(sum)
}

func (c *Counter) Sum() int64 { return c.n.Load() }

// Receipt returns a random text.
func (c *Counter) Receipt() string { return rand.Text() }

// Flag is read and written without synchronisation: a data race.
type Flag struct{ set bool }

func (f *Flag) Set()      { f.set = true }
func (f *Flag) Get() bool { return f.set }
