package flakes

import (
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"weak"
)

func TestTwoReadings(t *testing.T) {
	began := time.Now()
	if time.Since(began) > 15*time.Millisecond {
		t.Fatal("time has passed")
	}
}

func TestWeakCache(t *testing.T) {
	var hits atomic.Int64
	cached := weak.Make(new([64]int))
	hits.Add(1)
	if cached.Value() == nil {
		t.Fatal("collected")
	}
}

func TestWithoutCollector(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	TestWeakCache(t)
}

// It fails only after several delays, so it has much to shrink.
func TestManyLostUpdates(t *testing.T) {
	var n atomic.Int64
	for range 20 {
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() { n.Store(n.Load() + 1) })
		}
		both.Wait()
	}
	if n.Load() < 38 {
		t.Fatal("updates are lost")
	}
}
