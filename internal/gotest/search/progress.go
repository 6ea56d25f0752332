package search

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/sim/explore"
)

const progressInterval = 10 * time.Second

// sayProgress prints the state of a long step at intervals, until stop is called.
func (e *env) sayProgress(state func() string) (stop func()) {
	started, ticks, done := time.Now(), time.NewTicker(progressInterval), make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		defer ticks.Stop()
		for {
			select {
			case <-ticks.C:
				fmt.Fprintf(e.Err, "%v: %s\n", time.Since(started).Round(time.Second), state())
			case <-done:
				return
			}
		}
	})
	return func() { close(done); printing.Wait() }
}

// sayShrinking prints how many choices a failure has left, as update has reported it, until stop is called.
func (e *env) sayShrinking(choices int) (update func(explore.Progress), stop func()) {
	var left atomic.Int64
	left.Store(int64(choices))
	return func(p explore.Progress) { left.Store(int64(p.Choices)) },
		e.sayProgress(func() string { return fmt.Sprintf("shrinking; choices left: %d", left.Load()) })
}
