package programs

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// keepPromises checks what package synctest promises.
func keepPromises(t *testing.T) {
	var left atomic.Bool
	synctest.Test(t, func(t *testing.T) {
		begin := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
		fired := make(chan time.Time, 1)
		time.AfterFunc(time.Millisecond, func() { fired <- time.Now() })
		if at, other := <-time.After(time.Millisecond), <-fired; at.Sub(begin) != time.Millisecond || !at.Equal(other) {
			t.Errorf("timers of 1 ms fire at %v and %v", at, other)
		}
		ticker := time.NewTicker(time.Microsecond)
		defer ticker.Stop()
		if first, second := <-ticker.C, <-ticker.C; second.Sub(first) != time.Microsecond {
			t.Errorf("ticks of 1 µs are %v apart", second.Sub(first))
		}
		ticker.Stop()

		var ended atomic.Bool
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		go func() { <-ctx.Done(); ended.Store(true) }()
		time.Sleep(time.Second - time.Nanosecond)
		synctest.Wait()
		if ended.Load() {
			t.Error("time has passed while a goroutine could run")
		}
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if !ended.Load() {
			t.Error("the timeout has not passed")
		}
		go func() { left.Store(true) }()
	})
	if !left.Load() {
		t.Error("the bubble has ended before its goroutine")
	}
}

func TestBubble(t *testing.T) { keepPromises(t) }

func TestParallelBubbles(t *testing.T) {
	for range 3 {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			keepPromises(t)
		})
	}
}

// Parallel subtests begin when their parent's function has returned, and run at the same time.
func TestParallelSubtests(t *testing.T) {
	t.Parallel()
	var returned atomic.Bool
	defer returned.Store(true)
	meet := make(chan bool)
	for range 2 {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			if !returned.Load() {
				t.Fatal("a parallel subtest runs before its parent has returned")
			}
			select {
			case meet <- true:
			case <-meet:
			}
		})
	}
}
