// Package learned has types whose use only their tests and comments show.
package learned

import (
	"sync"
	"time"
)

type Sink interface{ Put(Job) }

type Job struct{ Name string }

type Config struct {
	Sink   Sink
	Every  time.Duration
	OnDone func(Job) bool
}

type Queue struct {
	mu    sync.Mutex
	jobs  []Job
	label string
	stop  chan struct{}
}

func New(Config) (*Queue, error) { return &Queue{stop: make(chan struct{})}, nil }

func (q *Queue) SetLabel(label string) { q.label = label }
func (q *Queue) Run()                  { <-q.stop }
func (q *Queue) Push(j Job)            { q.mu.Lock(); defer q.mu.Unlock(); q.jobs = append(q.jobs, j) }
func (q *Queue) Plan(string) error     { q.Push(Job{}); return nil }
func (q *Queue) Len() int              { return len(q.jobs) }
func (q *Queue) Clear()                { q.jobs = nil }
func (q *Queue) Watch() chan Job       { q.mu.Lock(); defer q.mu.Unlock(); return nil }
func (q *Queue) Close()                { close(q.stop) }

type Slot struct{ free chan struct{} }

func (q *Queue) Lease() *Slot { return &Slot{} }
func (s *Slot) Release()      { close(s.free) }

// Sort is not safe for concurrent use.
func (q *Queue) Sort() { q.jobs[0] = Job{} }

// Cursor has no lock of its own.
type Cursor struct {
	queue *Queue
	at    int
}

func NewCursor() *Cursor { return &Cursor{queue: &Queue{}} }
func (c *Cursor) Next()  { c.at++; c.queue.Push(Job{}) }

// Buffer is not thread-safe.
type Buffer struct{ once sync.Once }

func (b *Buffer) Grow() { b.once.Do(func() {}) }

type Plain struct{ n int }

func (p *Plain) Add() { p.n++ }
