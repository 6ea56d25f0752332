// Package kinds has types of all kinds for which a test can be written.
package kinds

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"
)

// Store is an interface that a function returns.
type Store interface {
	Get(key string) (string, bool)
	Put(key, value string)
	Close() error
}

type memory struct{ values sync.Map }

// NewStore returns a Store.
func NewStore() Store { return &memory{} }

func (m *memory) Get(key string) (string, bool) {
	value, ok := m.values.Load(key)
	text, _ := value.(string)
	return text, ok
}
func (m *memory) Put(key, value string) { m.values.Store(key, value) }
func (m *memory) Close() error          { return nil }

// Ordered has type parameters with different constraints.
type Ordered[K cmp.Ordered, V ~[]byte] struct {
	mu     sync.Mutex
	values map[K]V
}

// NewOrdered returns an Ordered.
func NewOrdered[K cmp.Ordered, V ~[]byte](size int, evicted func(K, V)) *Ordered[K, V] {
	return &Ordered[K, V]{values: make(map[K]V, size)}
}

// Put stores a value.
func (o *Ordered[K, V]) Put(key K, value V) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.values[key] = value
}

// Options are those of a Server.
type Options struct{ Idle time.Duration }

// Request is what a Server handles.
type Request struct{ Path string }

// Server has a constructor with many arguments.
type Server struct{ requests chan Request }

// NewServer returns a Server.
func NewServer(
	ctx context.Context, options *Options, log *slog.Logger, out io.Writer, handler http.Handler,
	done chan<- struct{}, retry func(error) (time.Duration, bool), names map[string]int, more ...string,
) (*Server, func(), error) {
	return &Server{requests: make(chan Request, 100)}, func() {}, nil
}

// Handle handles a request.
func (s *Server) Handle(r Request) error { return nil }

type queue struct{ items chan int }

func newQueue(size int) *queue { return &queue{items: make(chan int, size)} }

func (q *queue) put(n int) bool {
	select {
	case q.items <- n:
		return true
	default:
		return false
	}
}

// Value is returned as it is, not as a pointer.
type Value struct{ n int }

// MakeValue returns a Value.
func MakeValue() Value { return Value{1} }

// Get returns the number.
func (v *Value) Get() int { return v.n }

// Embedding has the method of an embedded type, but none of its lock.
type Embedding struct {
	sync.Mutex
	*total
}

type total struct{ n int }

// Add adds to the total.
func (t *total) Add(n int) { t.n += n }

// Len returns the total.
func (e *Embedding) Len() int { return e.n }

// Überblick has a name that does not begin with an ASCII letter.
type Überblick struct{}

// Get returns nothing.
func (*Überblick) Get() {}

// Idempotent expects a second call of Close.
type Idempotent struct{ done chan struct{} }

func (i *Idempotent) Close() {
	if i.done != nil {
		close(i.done)
		i.done = nil
	}
}

// Swept has no Close.
type Swept struct{ stop chan bool }

func (s *Swept) StopJanitor() { s.stop <- true }
