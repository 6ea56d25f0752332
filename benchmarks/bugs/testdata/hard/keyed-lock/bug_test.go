// The last user of a named lock removes it from the table a moment after it has counted itself out. A second user takes
// the old lock meanwhile, and a third makes a new one: a deposit is lost. Depth 3.
package bug

import (
	"sync"
	"sync/atomic"
	"testing"

	"example.com/hard/internal/service"
)

type lock struct {
	sync.Mutex
	users atomic.Int64
}

type table struct {
	fixed bool
	mu    sync.Mutex
	locks map[string]*lock
}

func (t *table) acquire(name string) *lock {
	t.mu.Lock()
	if t.locks[name] == nil {
		t.locks[name] = &lock{}
	}
	l := t.locks[name]
	l.users.Add(1)
	t.mu.Unlock()
	l.Lock()
	return l
}

func (t *table) release(name string, l *lock) {
	l.Unlock()
	if l.users.Add(-1) > 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.fixed || t.locks[name] == l && l.users.Load() == 0 {
		delete(t.locks, name)
	}
}

func run(t *testing.T, fixed bool) {
	locks, s := &table{fixed: fixed, locks: map[string]*lock{}}, service.Start(t)
	var balance atomic.Int64
	s.Handle("deposit", func(account string) any {
		defer locks.release(account, locks.acquire(account))
		balance.Store(balance.Load() + 1)
		return ""
	})
	deposit := func() { s.Call("deposit", "ann") }
	s.Repeat(10, func(int) { deposit() })
	service.Concurrently(deposit, deposit, deposit)
	s.Repeat(3, func(int) { deposit() })
	if balance.Load() != 16 {
		t.Fatal("a deposit is lost")
	}
}

func TestBug(t *testing.T)   { run(t, false) }
func TestFixed(t *testing.T) { run(t, true) }
