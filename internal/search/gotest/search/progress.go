package search

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/screen"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// progressInterval returns the time between two reports of progress. A terminal rewrites one line. A log keeps every
// line, so it gets few, and fewer the longer a search lasts.
func (e *env) progressInterval(elapsed time.Duration) time.Duration {
	switch {
	case screen.HasStatus(e.Err):
		return 200 * time.Millisecond
	case e.Verbose:
		return 5 * time.Second
	}
	return min(max(elapsed/4, 30*time.Second), 5*time.Minute)
}

// showProgress reports the state of a step that has lasted for some time.
func (e *env) showProgress(elapsed time.Duration, state string) {
	line := fmt.Sprintf("%v: %s", elapsed.Round(time.Second), state)
	if screen.HasStatus(e.Err) {
		screen.Status(e.Err, line)
	} else {
		fmt.Fprintln(e.Err, line)
	}
}

// logProgress reports the state of a long step at intervals, until stop is called.
func (e *env) logProgress(state func() string) (stop func()) {
	started, done := time.Now(), make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		defer screen.Status(e.Err, "")
		for {
			select {
			case <-time.After(e.progressInterval(time.Since(started))):
				e.showProgress(time.Since(started), state())
			case <-done:
				return
			}
		}
	})
	return func() { close(done); printing.Wait() }
}

// A stage is one step in the processing of a failure that the search has found.
type stage int32

const (
	shrinking  stage = iota
	compiling        // compiling for plain go test
	confirming       // reproducing the failure with plain go test
	measuring        // measuring how often the failure occurs
)

// shrinkProgress says how far the processing of a search's failures is. It is safe for concurrent use.
type shrinkProgress struct {
	failures int
	begun    atomic.Int64 // the number of failures whose processing has begun
	stage    atomic.Int32
	choices  atomic.Int64 // the choices that the current failure still has; 0 until shrinking has removed any
}

func (p *shrinkProgress) beginNext() {
	p.begun.Add(1)
	p.update(explore.Progress{})
}

func (p *shrinkProgress) enter(s stage) { p.stage.Store(int32(s)) }

func (p *shrinkProgress) update(to explore.Progress) {
	p.enter(shrinking)
	p.choices.Store(int64(to.Choices))
}

func (p *shrinkProgress) String() string {
	failure := fmt.Sprintf("failure %d of %d", p.begun.Load(), p.failures)
	switch s, left := stage(p.stage.Load()), p.choices.Load(); {
	case s == compiling:
		return "compiling for plain go test, to confirm " + failure
	case s == confirming:
		return "confirming " + failure + " with plain go test"
	case s == measuring:
		return "measuring the rate of " + failure
	case left > 0:
		return fmt.Sprintf("shrinking %s; choices left: %d", failure, left)
	}
	return "shrinking " + failure
}
