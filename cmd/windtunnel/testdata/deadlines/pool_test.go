package deadlines

import (
	"context"
	"sync"
	"testing"
	"time"
)

func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(cancel)
	return ctx
}

// use has two callers use a pool, which may time out.
func use(t *testing.T, p *Pool) {
	var callers sync.WaitGroup
	for range 2 {
		callers.Go(func() { _ = p.Use(within(t, 100*time.Millisecond)) })
	}
	callers.Wait()
}

// inBackground uses a correct pool without a deadline.
func inBackground() <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = NewPool(false).Use(context.Background())
	}()
	return done
}

func TestBugLosesAToken(t *testing.T) {
	p := NewPool(true)
	if use(t, p); p.Free() != 1 {
		t.Fatal("the token is gone")
	}
}

func TestBugHangs(t *testing.T) {
	p := NewPool(true)
	use(t, p)
	_ = p.Use(context.Background())
}

func TestBugLeaks(*testing.T) { Fetch() }

func TestBugCrashes(t *testing.T) { Notify(within(t, 100*time.Millisecond), make(chan int, 1), true) }

func TestCorrectPool(t *testing.T) {
	p := NewPool(false)
	if use(t, p); p.Free() != 1 {
		t.Fatal("the token is gone")
	}
}

func TestCorrectExpectsNoTimeout(t *testing.T) {
	done := inBackground()
	if err := NewPool(false).Use(within(t, 3*time.Second)); err != nil {
		t.Error(err)
	}
	<-done
}

func TestCorrectWatchdogFails(t *testing.T) {
	select {
	case <-inBackground():
	case <-time.After(5 * time.Second):
		t.Fatal("timeout")
	}
}

func TestCorrectWatchdogPanics(*testing.T) {
	defer time.AfterFunc(5*time.Second, func() { panic("timeout") }).Stop()
	<-inBackground()
}

func TestCorrectWatchdogOfAHelper(*testing.T) { Watch(inBackground()) }

// After a timeout, this test waits for ever without a failed check.
func TestCorrectAwaitsTheMessage(t *testing.T) {
	c := make(chan int)
	go Notify(within(t, 3*time.Second), c, false)
	<-c
}

// After a timeout, this test fails a check, and leaves a goroutine behind for that reason.
func TestCorrectFailsAndThenLeaks(t *testing.T) {
	c := make(chan int)
	go Notify(context.Background(), c, false)
	if err := NewPool(false).Use(within(t, 3*time.Second)); err != nil {
		t.Fatal(err)
	}
	<-c
}

// After a timeout, this test crashes in the pool, because it ignores the error.
func TestCorrectIgnoresTheError(t *testing.T) {
	var p *Pool
	done := inBackground()
	if NewPool(false).Use(within(t, 3*time.Second)) == nil {
		p = NewPool(false)
	}
	p.Free()
	<-done
}
