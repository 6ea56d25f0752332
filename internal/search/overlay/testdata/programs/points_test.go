package programs

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// callNewerOperations calls the operations that only some releases of Go have.
var callNewerOperations = func() {}

// It calls each operation whose point is not generated from the source of the standard library.
func TestCallsEachOperation(t *testing.T) {
	callNewerOperations()
	var mu sync.Mutex
	mu.TryLock()
	changed := sync.NewCond(&mu)
	var running sync.WaitGroup
	running.Go(func() { mu.Lock(); changed.Signal(); changed.Broadcast(); mu.Unlock() })
	changed.Wait()
	running.Wait()

	var rw sync.RWMutex
	rw.Lock()
	rw.TryLock()
	rw.TryRLock()
	rw.Unlock()
	rw.RLock()
	rw.RUnlock()
	new(sync.Once).Do(func() {})

	var m sync.Map
	m.Store(1, 1)
	m.Load(1)
	m.LoadOrStore(1, 1)
	m.Swap(1, 2)
	m.CompareAndSwap(1, 2, 3)
	m.CompareAndDelete(1, 3)
	m.LoadAndDelete(1)
	m.Delete(1)
	m.Range(nil)
	m.Clear()

	var v atomic.Value
	v.Store(1)
	v.Swap(v.Load())
	v.CompareAndSwap(1, 2)

	ctx, cancel := context.WithCancel(t.Context())
	ctx.Err()
	context.AfterFunc(ctx, func() {})
	cancel()
	context.Cause(ctx)

	timer, ticker := time.NewTimer(time.Hour), time.NewTicker(time.Hour)
	timer.Reset(time.Minute)
	timer.Stop()
	ticker.Reset(time.Minute)
	ticker.Stop()
}

// The first TryLock races with a critical section. The second one follows a section that has followed that one.
func TestTriesLock(t *testing.T) {
	var mu sync.Mutex
	var running sync.WaitGroup
	entered := false
	try := func() bool {
		free := mu.TryLock()
		if free {
			mu.Unlock()
		}
		return free
	}
	running.Go(func() { mu.Lock(); entered = true; mu.Unlock() })
	running.Go(func() {
		fmt.Println("free:", try())
		mu.Lock()
		follows := entered
		mu.Unlock()
		if follows && !try() {
			t.Error("the mutex is held after its critical section")
		}
	})
	running.Wait()
	if !try() {
		t.Error("the mutex is held at the end")
	}
}

// The shape of the sync.Map depends on the seed.
func TestFillsMaps(t *testing.T) {
	var shared sync.Map
	names, numbers := map[string]bool{}, map[int]bool{}
	for i := range 100 {
		shared.Store(i, i)
		names[fmt.Sprint("key", i)], numbers[i] = true, true
	}
	for name := range names {
		println(name)
	}
	for number := range numbers {
		println(number)
	}
}
