// An exporter accepts a span if it has not been stopped. Shutdown drains the queue between that check and the send.
package bug

import (
	"sync"
	"sync/atomic"
	"testing"

	"example.com/hard/internal/service"
)

type exporter struct {
	fixed       bool
	gate        sync.RWMutex
	stopped     atomic.Bool
	spans       chan string
	stop, ended chan struct{}
	exported    int
}

func (e *exporter) add(span string) bool {
	if e.fixed {
		e.gate.RLock()
		defer e.gate.RUnlock()
	}
	if e.stopped.Load() {
		return false
	}
	e.spans <- span
	return true
}

func (e *exporter) work() {
	defer close(e.ended)
	for {
		select {
		case <-e.spans:
			e.exported++
		case <-e.stop:
			e.exported += len(e.spans)
			return
		}
	}
}

func (e *exporter) shutdown() {
	e.gate.Lock()
	e.stopped.Store(true)
	e.gate.Unlock()
	close(e.stop)
	<-e.ended
}

func run(t *testing.T, fixed bool) {
	e := &exporter{fixed: fixed, spans: make(chan string, 64), stop: make(chan struct{}), ended: make(chan struct{})}
	go e.work()
	s, accepted := service.Start(t), 0
	s.Handle("span", func(span string) any { return e.add(span) })
	send := func(i int) {
		if s.Call("span", i) == "true" {
			accepted++
		}
	}
	s.Repeat(16, send)
	service.Concurrently(func() { s.Repeat(3, send) }, e.shutdown)
	if e.exported != accepted {
		t.Fatal("a span was accepted, and not exported")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
