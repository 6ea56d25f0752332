package inputs

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
)

func TestPrices(t *testing.T) {
	entries, _ := os.ReadDir("testdata")
	for _, entry := range entries {
		if _, err := os.ReadFile("testdata/" + entry.Name()); err != nil {
			t.Error(err)
		}
	}
}

func TestSales(t *testing.T) {
	var sold atomic.Int64
	var tills sync.WaitGroup
	for range 2 {
		tills.Go(func() { sold.Store(sold.Load() + 1) })
	}
	tills.Wait()
	if sold.Load() != 2 {
		t.Fatal("a sale is lost")
	}
}
