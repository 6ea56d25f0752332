// Package refused writes into the repository by a fixed path, which no private copy can replace. REFUSE says where.
package refused

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func save(place string) {
	if os.Getenv("REFUSE") == place {
		os.WriteFile(os.Getenv("FIXED")+"/state.txt", nil, 0o600) // the refused write
	}
}

func init() { save("init") }

func TestMain(m *testing.M) {
	save("TestMain")
	m.Run()
}

// count returns 2, and 1 in the schedules that lose an update.
func count() int64 {
	var n atomic.Int64
	var tasks sync.WaitGroup
	for range 2 {
		tasks.Go(func() { n.Store(n.Load() + 1) })
	}
	tasks.Wait()
	return n.Load()
}

func TestPasses(t *testing.T) { count() }

func TestLosesAnUpdate(t *testing.T) {
	save("start")
	if count() != 2 && os.Getenv("CORRECT") == "" {
		save("sometimes")
		t.Fatal("an update is lost")
	}
}

func TestToleratesALoss(t *testing.T) {
	if count() != 2 {
		save("sometimes")
	}
}

func TestNeedsItsWrite(t *testing.T) {
	if count() != 2 {
		if err := os.WriteFile(os.Getenv("FIXED")+"/state.txt", nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// The simulated clock gives each run the same name.
func TestLeavesAFolder(t *testing.T) {
	if os.Mkdir(fmt.Sprint(os.Getenv("SHARED"), "/pages-", time.Now().UnixNano()), 0o700) != nil {
		t.Fatal("no folder for the pages")
	}
}
