// Calls for one key share a load. After Forget, a load that ends removes the entry of its successor, and a third call
// starts a duplicate of that one. Depth 3.
package bug

import (
	"sync"
	"sync/atomic"
	"testing"

	"example.com/hard/internal/service"
)

type group struct {
	fixed   bool
	mu      sync.Mutex
	flight  chan struct{}
	loading *atomic.Int64 // since the latest Forget
	twice   atomic.Bool
}

func (g *group) do() {
	g.mu.Lock()
	if flight := g.flight; flight != nil {
		g.mu.Unlock()
		<-flight
		return
	}
	flight, loading := make(chan struct{}), g.loading
	g.flight = flight
	g.mu.Unlock()

	if loading.Add(1) > 1 {
		g.twice.Store(true)
	}
	loading.Add(-1)

	g.mu.Lock()
	if !g.fixed || g.flight == flight {
		g.flight = nil
	}
	g.mu.Unlock()
	close(flight)
}

func (g *group) forget() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.flight, g.loading = nil, new(atomic.Int64)
}

func run(t *testing.T, fixed bool) {
	g, s := &group{fixed: fixed, loading: new(atomic.Int64)}, service.Start(t)
	s.Handle("get", func(string) any { g.do(); return "" })
	s.Handle("refresh", func(string) any { g.forget(); g.do(); return "" })
	s.Repeat(10, func(i int) { s.Call("get", i) })
	service.Concurrently(func() {
		s.Call("get", "a")
		s.Call("get", "a")
	}, func() { s.Call("refresh", "a") })
	s.Repeat(4, func(i int) { s.Call("get", i) })
	if g.twice.Load() {
		t.Fatal("one value is loaded twice at a time")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
