// Package neighbor has a test whose goroutine may still run during a later test.
package neighbor

import (
	"sync/atomic"
	"testing"
)

var sent atomic.Int64

func notify() chan struct{} {
	started, done := make(chan struct{}), make(chan struct{})
	go func() {
		close(started)
		sent.Add(1)
		close(done)
	}()
	<-started
	return done
}

func TestSignUp(t *testing.T) { notify() }

func TestUnrelated(t *testing.T) {}

func TestReminder(t *testing.T) {
	sent.Store(0)
	<-notify()
	if n := sent.Load(); n != 1 {
		t.Fatalf("%d mails", n)
	}
}
