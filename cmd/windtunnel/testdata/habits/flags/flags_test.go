package flags

import (
	"flag"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
)

var (
	buyers  = flag.Int("buyers", 0, "how many buy at once")
	version string // set by -ldflags
)

func TestSells(t *testing.T) {
	if filepath.Base(os.Args[0]) != "flags.test" || version != "7" {
		t.Skip(os.Args[0], version)
	}
	var stock atomic.Int64
	stock.Store(1)
	var wg sync.WaitGroup
	for range *buyers {
		wg.Go(func() {
			if stock.Load() > 0 {
				stock.Add(-1)
			}
		})
	}
	wg.Wait()
	if stock.Load() < 0 {
		t.Fatal("oversold")
	}
}
