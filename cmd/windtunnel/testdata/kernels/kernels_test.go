// Package kernels has small programs with common concurrency bugs, each with its corrected form. TestX has the bug, and
// TestXFixed does not. Nearly all runs of plain go test pass.
package kernels

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Two callers that find no entry both create one.
func TestCheckThenAct(t *testing.T) {
	var mu sync.Mutex
	entries := map[string]*int{}
	get := func() *int {
		mu.Lock()
		entry := entries["a"]
		mu.Unlock()
		if entry == nil {
			entry = new(int)
			mu.Lock()
			entries["a"] = entry
			mu.Unlock()
		}
		return entry
	}
	sameEntry(t, get)
}

func TestCheckThenActFixed(t *testing.T) {
	var mu sync.Mutex
	entries := map[string]*int{}
	get := func() *int {
		mu.Lock()
		defer mu.Unlock()
		if entries["a"] == nil {
			entries["a"] = new(int)
		}
		return entries["a"]
	}
	sameEntry(t, get)
}

func sameEntry(t *testing.T, get func() *int) {
	other := make(chan *int)
	go func() { other <- get() }()
	if get() != <-other {
		t.Fatal("two entries for one key")
	}
}

// The signal is lost if it is sent between the check and the call of Wait.
func TestLostWakeUp(t *testing.T) {
	var mu sync.Mutex
	var ready atomic.Bool
	changed := sync.NewCond(&mu)
	go func() {
		ready.Store(true)
		changed.Signal()
	}()
	mu.Lock()
	for !ready.Load() {
		changed.Wait()
	}
	mu.Unlock()
}

func TestLostWakeUpFixed(t *testing.T) {
	var mu sync.Mutex
	ready := false
	changed := sync.NewCond(&mu)
	go func() {
		mu.Lock()
		ready = true
		mu.Unlock()
		changed.Signal()
	}()
	mu.Lock()
	for !ready {
		changed.Wait()
	}
	mu.Unlock()
}

// The queue can be closed between the check and the send.
func TestSendAfterClose(t *testing.T) {
	queue := make(chan int, 1)
	var closed atomic.Bool
	ended := make(chan bool)
	go func() {
		if !closed.Load() {
			queue <- 1
		}
		close(ended)
	}()
	closed.Store(true)
	close(queue)
	<-ended
}

func TestSendAfterCloseFixed(t *testing.T) {
	queue := make(chan int, 1)
	var mu sync.Mutex
	closed := false
	ended := make(chan bool)
	go func() {
		mu.Lock()
		if !closed {
			queue <- 1
		}
		mu.Unlock()
		close(ended)
	}()
	mu.Lock()
	closed = true
	close(queue)
	mu.Unlock()
	<-ended
}

// Two transfers lock the same accounts in different orders.
func TestLockOrder(t *testing.T) {
	var a, b sync.Mutex
	transfers(&a, &b, &b, &a)
}

func TestLockOrderFixed(t *testing.T) {
	var a, b sync.Mutex
	transfers(&a, &b, &a, &b)
}

func transfers(first, second, third, fourth *sync.Mutex) {
	var both sync.WaitGroup
	both.Go(func() {
		first.Lock()
		second.Lock()
		second.Unlock()
		first.Unlock()
	})
	third.Lock()
	fourth.Lock()
	fourth.Unlock()
	third.Unlock()
	both.Wait()
}

// A second read lock waits for a writer, and the writer waits for the first one.
func TestNestedReadLock(t *testing.T) {
	var mu sync.RWMutex
	size := func() int {
		mu.RLock()
		defer mu.RUnlock()
		return 1
	}
	readWhileWriting(&mu, func() {
		mu.RLock()
		defer mu.RUnlock()
		size()
	})
}

func TestNestedReadLockFixed(t *testing.T) {
	var mu sync.RWMutex
	sizeLocked := func() int { return 1 }
	readWhileWriting(&mu, func() {
		mu.RLock()
		defer mu.RUnlock()
		sizeLocked()
	})
}

func readWhileWriting(mu *sync.RWMutex, read func()) {
	var writer sync.WaitGroup
	writer.Go(func() {
		mu.Lock()
		defer mu.Unlock()
	})
	read()
	writer.Wait()
}

// Nobody receives the answer of a call that was given up.
func TestAnswerOfCancelledCall(t *testing.T) { callAndCancel(t, make(chan int)) }

func TestAnswerOfCancelledCallFixed(t *testing.T) { callAndCancel(t, make(chan int, 1)) }

func callAndCancel(t *testing.T, answer chan int) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	go cancel()
	go func() { answer <- 1 }()
	select {
	case <-answer:
	case <-ctx.Done():
	}
}

// Wait returns early if it is called before Add.
func TestAddInGoroutine(t *testing.T) {
	var all sync.WaitGroup
	var sum atomic.Int64
	for range 3 {
		go func() {
			all.Add(1)
			defer all.Done()
			sum.Add(1)
		}()
	}
	time.Sleep(time.Millisecond) // usually long enough for the three to begin
	all.Wait()
	if sum.Load() != 3 {
		t.Fatalf("sum is %d, want 3", sum.Load())
	}
}

func TestAddInGoroutineFixed(t *testing.T) {
	var all sync.WaitGroup
	var sum atomic.Int64
	for range 3 {
		all.Add(1)
		go func() {
			defer all.Done()
			sum.Add(1)
		}()
	}
	all.Wait()
	if sum.Load() != 3 {
		t.Fatalf("sum is %d, want 3", sum.Load())
	}
}

// Both see that the channel is open, and both close it.
func TestCloseTwice(t *testing.T) {
	stopped := make(chan bool)
	closeFromTwo(func() {
		select {
		case <-stopped:
		default:
			close(stopped)
		}
	})
}

func TestCloseTwiceFixed(t *testing.T) {
	stopped := make(chan bool)
	closeFromTwo(sync.OnceFunc(func() { close(stopped) }))
}

func closeFromTwo(stop func()) {
	var other sync.WaitGroup
	other.Go(stop)
	stop()
	other.Wait()
}
