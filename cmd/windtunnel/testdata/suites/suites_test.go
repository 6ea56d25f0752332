package suites

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func twice(f func()) {
	var both sync.WaitGroup
	both.Go(f)
	both.Go(f)
	both.Wait()
}

func correct(t *testing.T) {
	var n atomic.Int64
	twice(func() { n.Add(1) })
	if n.Load() != 2 {
		t.Error("an addition is lost")
	}
}

// The suite always crashes, before the subtest with the race.
func TestBroken(t *testing.T) {
	t.Run("first", correct)
	t.Run("crashes", func(*testing.T) { panic("broken") })
	t.Run("skips", func(t *testing.T) { t.Skip("not today") })
	t.Run("counts (a+b)", func(t *testing.T) {
		var n atomic.Int64
		twice(func() { n.Store(n.Load() + 1) })
		if n.Load() != 2 {
			t.Errorf("counted %d", n.Load())
		}
	})
}

// The suite is correct. Without its first subtest, the second always fails, and the third under some schedules.
func TestSteps(t *testing.T) {
	var cached atomic.Bool
	var loads atomic.Int64
	get := func() {
		if !cached.Load() {
			loads.Add(1)
			cached.Store(true)
		}
	}
	t.Run("fill", func(*testing.T) { get() })
	t.Run("filled", func(t *testing.T) {
		if !cached.Load() {
			t.Error("the cache is empty")
		}
	})
	t.Run("hit", func(t *testing.T) {
		twice(get)
		if loads.Load() != 1 {
			t.Error("loaded again")
		}
	})
	t.Run("other", correct)
}

// Each subtest is correct alone.
func TestParallel(t *testing.T) {
	var owner atomic.Int64
	for i := range int64(4) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			correct(t)
			owner.Store(i)
			if owner.Load() != i {
				t.Error("another subtest is the owner")
			}
		})
	}
}

func TestTable(t *testing.T) {
	for i := range 5 {
		t.Run(fmt.Sprint(i), func(t *testing.T) { t.Parallel() })
	}
}

// One check fails after a short delay, the other only after a long one.
func TestTwoFlakes(t *testing.T) {
	var n, done atomic.Int64
	twice(func() { n.Store(n.Load() + 1) })
	if n.Load() != 2 {
		t.Fatal("an update is lost")
	}
	go func() { done.Store(1) }()
	time.Sleep(50 * time.Millisecond)
	if done.Load() == 0 {
		t.Fatal("not done yet")
	}
}

// The subtests share their workers, so the delay that fails the last one is at another point when it runs alone.
func TestWorkers(t *testing.T) {
	jobs, done := make(chan *atomic.Int64), make(chan bool)
	defer close(jobs)
	for range 2 {
		go func() {
			for n := range jobs {
				n.Store(n.Load() + 1)
				done <- true
			}
		}()
	}
	both := func(a, b *atomic.Int64) {
		jobs <- a
		jobs <- b
		<-done
		<-done
	}
	t.Run("apart", func(*testing.T) { both(new(atomic.Int64), new(atomic.Int64)) })
	t.Run("broken", func(t *testing.T) { t.Error("always") })
	t.Run("together", func(t *testing.T) {
		var n atomic.Int64
		both(&n, &n)
		if n.Load() != 2 {
			t.Error("a job is lost")
		}
	})
}

// No timer is pending, but a goroutine that is preempted takes longer.
func TestElapsed(t *testing.T) {
	began := time.Now()
	twice(func() {})
	if time.Since(began) > 50*time.Millisecond {
		t.Fatal("too slow")
	}
}

func TestUnlucky(t *testing.T) {
	if rand.IntN(100) == 0 {
		t.Fatal("unlucky")
	}
}

func TestGenerousTimeout(t *testing.T) {
	done := make(chan bool)
	go close(done)
	select {
	case <-done:
	case <-time.After(time.Second):
		t.Fatal("timeout")
	}
}

func TestAlways(t *testing.T) { t.Fatal("always") }

func TestLeaksSometimes(t *testing.T) {
	if rand.IntN(8) == 0 {
		go func() { select {} }()
	}
}

func TestTwoErrors(t *testing.T) {
	var done atomic.Bool
	go func() { done.Store(true) }()
	time.Sleep(time.Millisecond)
	problem := ""
	if !done.Load() {
		problem = "late"
		time.Sleep(30 * time.Millisecond)
	}
	if !done.Load() {
		problem = "far too late"
	}
	if problem != "" {
		t.Fatal(problem)
	}
}

func TestHangsAfterItsFailure(t *testing.T) {
	go func() {
		for range time.Tick(5 * time.Second) {
		}
	}()
	var open atomic.Bool
	bell, served := make(chan bool), make(chan bool)
	go func() {
		if <-bell; !open.Load() {
			t.Error("the shop is closed")
			return
		}
		close(served)
	}()
	close(bell)
	open.Store(true)
	<-served
}
