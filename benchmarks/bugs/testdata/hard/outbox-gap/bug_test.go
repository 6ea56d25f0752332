// Orders take their id from a sequence, and commit later. A relay that polls for higher ids skips an order that commits
// after its successor: the delay has to outlast the next poll.
package bug

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/hard/internal/service"
)

type outbox struct {
	sequence  atomic.Int64
	mu        sync.Mutex
	rows      map[int64]bool
	published atomic.Int64
}

func (o *outbox) insert() {
	id := o.sequence.Add(1)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.rows[id] = true
}

func (o *outbox) committed() []int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.rows))
}

func (o *outbox) relay(fixed bool, stop chan struct{}) {
	for cursor := int64(0); ; {
		select {
		case <-stop:
			return
		case <-time.After(3 * time.Millisecond):
		}
		for _, id := range o.committed() {
			if id == cursor+1 || id > cursor && !fixed {
				cursor = id
				o.published.Add(1)
			}
		}
	}
}

func run(t *testing.T, fixed bool) {
	o, s, stop := &outbox{rows: map[int64]bool{}}, service.Start(t), make(chan struct{})
	go o.relay(fixed, stop)
	defer close(stop)
	s.Handle("order", func(string) any { o.insert(); return "" })
	order := func() { s.Call("order", 1) }
	s.Repeat(10, func(int) { order() })
	service.Concurrently(order, order)
	s.Repeat(4, func(int) { order() })
	time.Sleep(200 * time.Millisecond)
	if o.published.Load() != 16 {
		t.Fatal("an order was never published")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
