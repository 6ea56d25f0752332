package rarechild

import (
	"os/exec"
	"sync/atomic"
	"testing"
)

// Only some schedules start a child process.
func TestFallsBackToAProgram(t *testing.T) {
	var cached atomic.Bool
	started, done := make(chan bool, 1), make(chan bool)
	go func() {
		started <- true
		cached.Store(true)
		close(done)
	}()
	<-started
	if !cached.Load() {
		if err := exec.Command("true").Run(); err != nil {
			t.Fatal(err)
		}
	}
	<-done
}
