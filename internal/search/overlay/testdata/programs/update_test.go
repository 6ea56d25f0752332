package programs

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Two goroutines increment a number. One is started by a timer, and one by a goroutine from before the test.
func TestLosesUpdate(t *testing.T) {
	var n atomic.Int32
	var running sync.WaitGroup
	running.Add(2)
	increment := func() {
		defer running.Done()
		before := n.Load()
		n.Store(before + 1)
	}
	time.AfterFunc(time.Millisecond, increment)
	work <- func() {
		time.Sleep(time.Millisecond)
		increment()
	}
	running.Wait()
	if n.Load() != 2 {
		t.Fatal("an update is lost")
	}
}

var work = make(chan func())

func init() {
	go func() {
		for f := range work {
			go f()
		}
	}()
}
