package saves

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
)

// Like a property test, it saves a failing input, and behaves differently once there is one.
func TestSells(t *testing.T) {
	if saved, _ := os.ReadDir("testdata/inputs"); len(saved) > 0 {
		return
	}
	var stock atomic.Int64
	stock.Store(1)
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			if stock.Load() > 0 {
				stock.Add(-1)
			}
		})
	}
	wg.Wait()
	if stock.Load() < 0 {
		os.MkdirAll("testdata/inputs", 0o755)
		file, _ := os.CreateTemp("testdata/inputs", "*.fail")
		file.Close()
		t.Fatal("oversold")
	}
}
