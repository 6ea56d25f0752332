package reports

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// both starts a function, and calls another one a little later.
func both(first, second func()) {
	var wg sync.WaitGroup
	wg.Go(first)
	started := make(chan struct{})
	go close(started)
	<-started
	second()
	wg.Wait()
}

func TestCloseAfterManySteps(t *testing.T) {
	var busy sync.Mutex
	for range 10000 {
		busy.Lock()
		busy.Unlock()
	}
	q := &Queue{Items: make(chan int, 1)}
	both(func() { q.Put(1, func() {}) }, q.Close)
}

func TestLookupCrashes(t *testing.T) {
	var r Registry
	both(func() { r.Register("a") }, func() {
		if entry, ok := r.Lookup(); ok {
			t.Log(*entry)
		}
	})
}

func TestLookupFailsSilently(t *testing.T) {
	var r Registry
	both(func() { r.Register("a") }, func() {
		if entry, ok := r.Lookup(); ok && entry == nil {
			t.Fail()
		}
	})
}

func TestLeaks(t *testing.T) {
	var wanted atomic.Bool
	result := make(chan int)
	wanted.Store(true)
	go Notify(&wanted, result)
	select {
	case <-result:
	case <-time.After(2 * time.Millisecond):
		wanted.Store(false)
	}
}

func TestFailsWithoutDelay(t *testing.T) {
	var done atomic.Bool
	go func() {
		done.Store(true)
	}()
	if !done.Load() {
		t.Error("not done")
	}
}
