// Package native reproduces, as plain Go tests, the bugs in public libraries that ops.Check finds in the parent
// package. Each test fails as soon as its bug shows, and says after how many attempts.
package native

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/eapache/go-resiliency/batcher"
	"github.com/go-co-op/gocron/v2"
	"github.com/jellydator/ttlcache/v3"
	"github.com/puzpuzpuz/xsync/v4"
	"github.com/reugn/go-quartz/quartz"
	"golang.org/x/sync/semaphore"
)

const attempts = 20000

// together runs functions at the same time, and reports whether they return within two seconds.
func together(functions ...func()) bool {
	var ready, done sync.WaitGroup
	ready.Add(len(functions))
	for _, f := range functions {
		done.Go(func() {
			ready.Done()
			ready.Wait()
			f()
		})
	}
	returned := make(chan struct{})
	go func() { done.Wait(); close(returned) }()
	select {
	case <-returned:
		return true
	case <-time.After(2 * time.Second):
		return false
	}
}

func TestGocronStartConcurrentWithShutdown(t *testing.T) {
	for i := range attempts {
		s, err := gocron.NewScheduler()
		if err != nil {
			t.Fatal(err)
		}
		if !together(s.Start, func() { _ = s.Shutdown() }) {
			t.Fatalf("attempt %d: Start or Shutdown does not return", i+1)
		}
	}
}

func TestBatcherRunConcurrentWithShutdown(t *testing.T) {
	b := batcher.New(time.Microsecond, func([]any) error { return nil })
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	for range 4 {
		go func() {
			for ctx.Err() == nil {
				_ = b.Run(1)
			}
		}()
	}
	calls := 0
	defer func() {
		if p := recover(); p != nil {
			t.Errorf("call %d of Shutdown panics: %v", calls, p)
		}
	}()
	for ctx.Err() == nil {
		calls++
		b.Shutdown(true)
	}
}

func TestTTLCacheStopLeavesNoGoroutine(t *testing.T) {
	before := runtime.NumGoroutine()
	for range 1000 {
		c := ttlcache.New(ttlcache.WithTTL[string, int](time.Hour))
		go c.Start()
		c.Stop()
	}
	time.Sleep(100 * time.Millisecond)
	if left := runtime.NumGoroutine() - before; left > 0 {
		t.Errorf("%d of 1000 goroutines are left after Stop", left)
	}
}

func TestMPMCQueueAcceptsWhileItHasRoom(t *testing.T) {
	for i := range attempts {
		q := xsync.NewMPMCQueue[int](8)
		var first, second bool
		together(func() { first = q.TryEnqueue(1) }, func() { second = q.TryEnqueue(2) })
		if !first || !second {
			t.Fatalf("attempt %d: TryEnqueue returns false, and the queue has room for eight", i+1)
		}
	}
}

// When the bug shows, a goroutine of the Quartz scheduler panics and ends the process.
func TestQuartzStartConcurrentWithWait(t *testing.T) {
	s, err := quartz.NewStdScheduler()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	go func() {
		for ctx.Err() == nil {
			s.Start(ctx)
			s.Stop()
		}
	}()
	for ctx.Err() == nil {
		s.Wait(ctx)
	}
}

func TestAcquireOfZeroDoesNotWaitBehindACancelledCaller(t *testing.T) {
	s := semaphore.NewWeighted(1)
	_ = s.Acquire(context.Background(), 1)
	ctx, cancel := context.WithCancel(context.Background())
	first := make(chan error)
	go func() { first <- s.Acquire(ctx, 1) }()
	time.Sleep(10 * time.Millisecond)
	second := make(chan error, 1)
	go func() { second <- s.Acquire(context.Background(), 0) }()
	time.Sleep(10 * time.Millisecond)
	cancel()
	<-first
	select {
	case <-second:
	case <-time.After(time.Second):
		t.Error("Acquire of 0 waits behind a caller that has given up")
	}
}
