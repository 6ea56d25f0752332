package served

import (
	"context"
	"sync"
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	for range 3 {
		t.Run("", func(t *testing.T) { t.Run("", func(*testing.T) { time.Sleep(time.Second) }) })
	}
}

func TestOneParallel(t *testing.T) { t.Run("", (*testing.T).Parallel) }

func TestTwoParallel(t *testing.T) { TestOneParallel(t); TestOneParallel(t) }

func TestGoroutine(t *testing.T) { t.Run("", func(*testing.T) { go func() {}() }) }

func TestGoroutineOfStart(*testing.T) { <-tickets }

func TestTimerFunction(*testing.T) {
	time.AfterFunc(time.Millisecond, func() {})
	time.Sleep(time.Second)
}

func TestDeadline(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	ctx.Err()
}

// TestRace has a data race only if its goroutine gets the lock first.
func TestRace(*testing.T) {
	var (
		mu    sync.Mutex
		group sync.WaitGroup
		count int
	)
	group.Go(func() { mu.Lock(); mu.Unlock(); count++ })
	count++
	mu.Lock()
	mu.Unlock()
	group.Wait()
}
