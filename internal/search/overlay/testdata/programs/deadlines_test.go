package programs

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

// timedStep has one point, and prints how long it took.
func timedStep() {
	var step atomic.Bool
	began := time.Now()
	step.Store(true)
	fmt.Printf("the step takes %v\n", time.Since(began).Round(10*time.Millisecond))
}

func TestDeadlineOfOwnTimer(*testing.T) {
	defer time.NewTimer(time.Minute).Stop()
	defer time.NewTimer(2 * time.Second).Stop()
	defer time.NewTimer(time.Millisecond).Stop()
	timedStep()
}

func TestDeadlineOfParent(*testing.T) {
	done := make(chan struct{})
	go func() {
		timedStep()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(2 * time.Second):
		<-done
	}
}

// The worker is no descendant of the goroutine that makes the context.
func TestDeadlineOfContext(t *testing.T) {
	jobs, done := make(chan context.Context), make(chan struct{})
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		inner, cancelInner := context.WithCancel(ctx)
		defer cancelInner()
		jobs <- context.WithValue(inner, t, 1)
		<-done
	}()
	if ctx := <-jobs; ctx.Err() == nil {
		timedStep()
	}
	close(done)
}

func TestDeadlineOfNoTimer(*testing.T) {
	time.NewTimer(time.Second).Stop()
	defer time.NewTicker(time.Second).Stop()
	defer time.NewTimer(time.Hour).Stop()
	go time.NewTimer(time.Second)
	time.Sleep(time.Millisecond)
	timedStep()
}

func TestDeadlineThatIsStopped(*testing.T) {
	timer := time.NewTimer(time.Minute)
	time.AfterFunc(time.Millisecond, func() {
		time.Sleep(time.Second)
		timer.Stop()
	})
	timedStep()
}

func TestDeadlineAfterTheTest(*testing.T) {
	time.NewTimer(time.Minute)
	go timedStep()
	time.Sleep(time.Second)
}
