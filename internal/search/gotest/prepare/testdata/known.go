// Package known has the tests of the self-check. Their runs are the same with each release of Go.
package known

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// TestRace prints a run in which delays lose updates. The test's own goroutine has no part in it, because its points
// depend on package testing.
func TestRace(*testing.T) {
	run := make(chan string)
	go func() {
		time.Sleep(time.Hour)
		run <- race()
	}()
	fmt.Println(<-run)
}

func race() string {
	var count atomic.Int32
	began, steps, random := time.Now(), make(chan rune, 9), rand.Uint64()%1000
	for _, name := range "abc" {
		go func() {
			for range 3 {
				count.Store(count.Load() + 1)
				steps <- name
			}
		}()
	}
	time.Sleep(time.Minute)
	order := ""
	for range cap(steps) {
		order += string(<-steps)
	}
	took := time.Since(began).Round(time.Second)
	runtime.GC()
	return fmt.Sprintf("order %s, count %d, random %d, %v", order, count.Load(), random, took)
}

// TestProcess starts a program that does not exist.
func TestProcess(*testing.T) { os.StartProcess("./missing", []string{"missing"}, &os.ProcAttr{}) }

// TestSocket connects a socket that does not exist.
func TestSocket(*testing.T) { syscall.Connect(1<<20, &syscall.SockaddrInet4{}) }
