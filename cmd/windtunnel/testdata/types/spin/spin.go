// Package spin has types that spin, and one whose race is found beside them.
package spin

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// Counter has a livelock, because it does not load its value again.
type Counter struct{ n int32 }

func (c *Counter) Add() {
	for old := atomic.LoadInt32(&c.n); !atomic.CompareAndSwapInt32(&c.n, old, old+1); {
		runtime.Gosched()
	}
}

// Spinlock is correct.
type Spinlock struct{ held int32 }

func (s *Spinlock) Do(f func()) {
	for !atomic.CompareAndSwapInt32(&s.held, 0, 1) {
		runtime.Gosched()
	}
	f()
	atomic.StoreInt32(&s.held, 0)
}

// Flag spins by design.
type Flag struct{ set int32 }

func (f *Flag) Set() { atomic.StoreInt32(&f.set, 1) }

func (f *Flag) Await() {
	for atomic.LoadInt32(&f.set) == 0 {
		runtime.Gosched()
	}
}

// Names returns its map without a copy.
type Names struct {
	mu  sync.Mutex
	all map[string]bool
}

func (n *Names) Add(name string)      { n.mu.Lock(); defer n.mu.Unlock(); n.all[name] = true }
func (n *Names) All() map[string]bool { n.mu.Lock(); defer n.mu.Unlock(); return n.all }
