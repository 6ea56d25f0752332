// A lock-free list of free buffers has the ABA problem: one request is delayed within its pop, and another one pops
// twice, pushes the first buffer back and is delayed while it holds the second. Depth 3.
package bug

import (
	"sync/atomic"
	"testing"

	"example.com/hard/internal/service"
)

type pool struct {
	fixed bool
	head  atomic.Int64 // the first free buffer; corrected, with a version in the higher bits
	next  [8]atomic.Int64
	users [8]atomic.Int64
	twice atomic.Bool
}

func (p *pool) swap(old, buffer int64) bool {
	if p.fixed {
		buffer += old&^7 + 8
	}
	return p.head.CompareAndSwap(old, buffer)
}

func (p *pool) get() int64 {
	for {
		head := p.head.Load()
		if p.swap(head, p.next[head&7].Load()) {
			if p.users[head&7].Add(1) > 1 {
				p.twice.Store(true)
			}
			return head & 7
		}
	}
}

func (p *pool) put(buffer int64) {
	p.users[buffer].Add(-1)
	for {
		head := p.head.Load()
		p.next[buffer].Store(head & 7)
		if p.swap(head, buffer) {
			return
		}
	}
}

func run(t *testing.T, fixed bool) {
	p, s := &pool{fixed: fixed}, service.Start(t)
	for i := range 7 {
		p.next[i].Store(int64(i + 1))
	}
	s.Handle("read", func(string) any {
		p.put(p.get())
		return ""
	})
	s.Handle("copy", func(string) any {
		from, to := p.get(), p.get()
		p.put(from)
		p.put(to)
		return ""
	})
	s.Repeat(8, func(i int) { s.Call("read", i) })
	service.Concurrently(func() { s.Call("copy", 1) }, func() {
		first := p.get()
		second := p.get()
		p.put(second)
		p.put(first)
	})
	s.Repeat(4, func(i int) { s.Call("read", i) })
	if p.twice.Load() {
		t.Fatal("a buffer has two users")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
