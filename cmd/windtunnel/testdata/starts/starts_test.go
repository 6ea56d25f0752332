package starts

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// count loses an update under some schedules.
func count() int64 {
	var n atomic.Int64
	var both sync.WaitGroup
	for range 2 {
		both.Go(func() { n.Store(n.Load() + 1) })
	}
	both.Wait()
	return n.Load()
}

var counted = count()

// The worker is no leak of a test, even if it starts late.
func init() {
	if os.Getenv("WORKER") == "" {
		return
	}
	ready := make(chan bool)
	go func() {
		close(ready)
		var n atomic.Int64
		for n.Add(1) < 400 {
		}
		go func() { select {} }()
		select {}
	}()
	<-ready
}

func TestNothing(*testing.T) {}

func TestStart(t *testing.T) {
	if counted != 2 {
		t.Fatal("lost")
	}
}

func TestDate(t *testing.T) {
	issued, _ := time.Parse(time.RFC3339, os.Getenv("ISSUED"))
	if age := time.Since(issued); age < 0 || age > 24*time.Hour {
		t.Fatal("the certificate is not valid")
	}
	if count() != 2 {
		t.Fatal("lost")
	}
}
