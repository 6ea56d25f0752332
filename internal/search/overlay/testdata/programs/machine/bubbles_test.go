// Package machine has tests of the simulated machine that need neither TestMain nor package net/http.
package machine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The tests of this file print what they observe, or crash. The result must be the same as without a schedule.

func observe(values ...any) { fmt.Println(append([]any{"observed:"}, values...)...) }

// header returns what the stack of the caller says about its state.
func header() string {
	text := make([]byte, 200)
	_, state, _ := strings.Cut(string(text[:runtime.Stack(text, false)]), "[")
	state, _, _ = strings.Cut(state, "]")
	return state
}

func TestStackNamesBubble(t *testing.T) {
	before, inside := header(), ""
	synctest.Test(t, func(*testing.T) { inside = header() })
	observe(before, "|", inside, "|", header())
}

func TestStackNamesDurableWaits(t *testing.T) {
	text := make([]byte, 1<<16)
	stacks := func() string { return string(text[:runtime.Stack(text, true)]) }
	for !strings.Contains(stacks(), "[chan receive") { // The goroutine that has started the test may not wait yet.
		time.Sleep(time.Millisecond)
	}
	synctest.Test(t, func(*testing.T) {
		done := make(chan bool)
		defer close(done)
		go func() { <-done }()
		synctest.Wait()
		all := stacks()
		observe(strings.Contains(all, "[chan receive (durable), synctest bubble 1]"),
			strings.Contains(all, "[chan receive]"))
	})
}

func TestDeadlockBesideOutsideTicker(t *testing.T) {
	go func() {
		for range time.Tick(time.Second) {
		}
	}()
	synctest.Test(t, func(*testing.T) { <-make(chan bool) })
}

func TestDeadlockIsRecovered(t *testing.T) {
	defer func() { observe(recover()) }()
	synctest.Test(t, func(*testing.T) { go func() { select {} }() })
}

func TestTimeStopsWithRoot(t *testing.T) {
	synctest.Test(t, func(*testing.T) { go time.Sleep(time.Nanosecond) })
}

func TestNestedBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { synctest.Test(t, func(*testing.T) {}) })
}

func TestWaitOutside(*testing.T) { synctest.Wait() }

func TestWaitIgnoresOutsideGoroutines(t *testing.T) {
	stop := make(chan bool)
	defer close(stop)
	go func() {
		for {
			select {
			case <-stop:
				return
			default:
				runtime.Gosched()
			}
		}
	}()
	synctest.Test(t, func(*testing.T) {
		synctest.Wait()
		time.Sleep(time.Hour)
		observe(time.Now().UTC())
	})
}

func TestOutsideClockIsSeparate(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	began := time.Now()
	synctest.Test(t, func(*testing.T) { time.Sleep(48 * time.Hour) })
	observe(ctx.Err(), time.Since(began) < time.Hour)
}

// A wait for a channel, a lock or a socket from outside is not durable, so the time of the bubble stands still.
func TestOutsideWaitsStopTime(t *testing.T) {
	var mu sync.Mutex
	var group sync.WaitGroup
	reply := make(chan bool)
	client, server := connect(t, "tcp", "127.0.0.1:0")
	mu.Lock()
	group.Go(func() {
		for _, next := range []func(){func() { close(reply) }, mu.Unlock, func() { server.Write([]byte{1}) }, func() {}} {
			time.Sleep(time.Millisecond)
			next()
		}
	})
	synctest.Test(t, func(*testing.T) {
		timer := time.AfterFunc(time.Nanosecond, func() { panic("time has passed") })
		defer timer.Stop()
		<-reply
		mu.Lock()
		_, err := io.ReadFull(client, make([]byte, 1))
		group.Wait()
		observe(err, time.Now().UTC())
	})
}

func TestSocketDeadlineInBubble(t *testing.T) {
	client, _ := connect(t, "tcp", "127.0.0.1:0")
	synctest.Test(t, func(*testing.T) {
		client.SetDeadline(time.Now().Add(time.Millisecond))
		_, err := client.Read(make([]byte, 1))
		observe(errors.Is(err, os.ErrDeadlineExceeded), time.Now().UTC())
	})
}

func TestPipeDeadlineInBubble(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		end, _ := net.Pipe()
		end.SetDeadline(time.Now().Add(time.Hour))
		_, err := end.Read(make([]byte, 1))
		observe(errors.Is(err, os.ErrDeadlineExceeded), time.Now().UTC())
	})
}

func TestOutsideTimerInBubble(t *testing.T) {
	soon, pooled := time.NewTimer(time.Millisecond), time.NewTimer(time.Hour)
	synctest.Test(t, func(*testing.T) {
		pooled.Reset(time.Hour)
		select {
		case <-soon.C:
			observe("soon", pooled.Stop())
		case <-pooled.C:
			observe("pooled")
		}
	})
}

func TestBubblesRunTogether(t *testing.T) {
	meet := make(chan bool)
	var group sync.WaitGroup
	var times [2]time.Time
	for i := range times {
		group.Go(func() {
			synctest.Test(t, func(*testing.T) {
				time.Sleep(time.Duration(i+1) * time.Hour)
				select {
				case meet <- true:
				case <-meet:
				}
				times[i] = time.Now().UTC()
			})
		})
	}
	group.Wait()
	observe(times[0].Hour(), times[1].Hour())
}

func TestCoroutineInBubble(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		next, stop := iter.Pull(func(yield func(int) bool) {
			time.Sleep(time.Hour)
			yield(time.Now().UTC().Hour())
		})
		defer stop()
		observe(next())
	})
}

func TestCleanupRunsOutside(t *testing.T) {
	state := make(chan string, 1)
	synctest.Test(t, func(*testing.T) {
		runtime.AddCleanup(new([64]byte), func(int) { state <- header() }, 0)
		runtime.GC()
		observe(<-state)
	})
}

func TestChannelOutside(t *testing.T) {
	var c chan bool
	synctest.Test(t, func(*testing.T) { c = make(chan bool, 1) })
	c <- true
}

func TestTimerOutside(t *testing.T) {
	var timer *time.Timer
	synctest.Test(t, func(*testing.T) { timer = time.AfterFunc(time.Hour, func() {}) })
	timer.Stop()
}

func TestWaitGroupOutside(t *testing.T) {
	group := new(sync.WaitGroup)
	synctest.Test(t, func(*testing.T) { group.Add(1) })
	group.Done()
}

func TestCondOutside(t *testing.T) {
	cond, waits := sync.NewCond(new(sync.Mutex)), make(chan bool)
	go func() {
		<-waits
		cond.Signal()
	}()
	synctest.Test(t, func(*testing.T) {
		cond.L.Lock()
		go cond.Wait()
		synctest.Wait()
		waits <- true
		<-waits
	})
}
