package programs

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

func TestSignalToItself(t *testing.T) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGTERM)
	time.AfterFunc(time.Hour, func() {
		self, err := os.FindProcess(os.Getpid())
		if err != nil {
			t.Error(err)
		}
		self.Signal(os.Interrupt)
	})
	<-ctx.Done()
	if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if s := <-received; s != syscall.SIGTERM {
		t.Fatal(s)
	}
	signal.Stop(received)
}

func TestShortTimers(t *testing.T) {
	ticker := time.NewTicker(time.Nanosecond)
	defer ticker.Stop()
	ended := time.After(10 * time.Millisecond)
	for n := 0; ; n++ {
		select {
		case <-ended:
			return
		case <-ticker.C:
		case <-time.After(time.Nanosecond):
		}
	}
}

var kept []byte

// In all, it allocates far more than it may use at a time.
func TestAllocatesALot(t *testing.T) {
	collected := make(chan bool, 1)
	runtime.SetFinalizer(new([100]int), func(*[100]int) { collected <- true })
	data := make(chan []byte, 1)
	for range 3000 {
		data <- make([]byte, 1<<20)
		kept = <-data
		kept[0], kept[len(kept)-1] = 1, 1
	}
	<-collected
	runtime.GC()
}

func TestUsesTooMuch(t *testing.T) {
	var all [][]byte
	for range 3000 {
		all = append(all, make([]byte, 1<<20))
	}
	kept = all[0]
}

func TestSpins(t *testing.T) {
	for n := 0; ; n++ {
		kept = nil
	}
}

func TestNeverEnds(t *testing.T) {
	go func() {
		for range time.Tick(time.Second) {
		}
	}()
	select {}
}

// A goroutine that polls a lock has few steps.
func TestPollsForEver(t *testing.T) {
	var mu sync.Mutex
	ready := false
	for {
		mu.Lock()
		if ready {
			return
		}
		mu.Unlock()
	}
}

// The goroutines that poll can always run, so that the others are held back for as long as possible each time.
func TestPolls(t *testing.T) {
	var stopped atomic.Bool
	var polling sync.WaitGroup
	for range 50 {
		polling.Go(func() {
			for !stopped.Load() {
				runtime.Gosched()
			}
		})
	}
	began := time.Now()
	for range 100 {
		answer := make(chan bool)
		go func() { answer <- true }()
		<-answer
	}
	took := time.Since(began)
	stopped.Store(true)
	polling.Wait()
	if took > time.Second {
		t.Errorf("took %v", took)
	}
}

func TestFailsAfterItsEnd(t *testing.T) {
	time.AfterFunc(time.Second, func() { panic("too late") })
	go time.Sleep(2 * time.Second)
}

func TestLeaks(t *testing.T) {
	go func() { select {} }()
	time.Sleep(time.Second)
}
