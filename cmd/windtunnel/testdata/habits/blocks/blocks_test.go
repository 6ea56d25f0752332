//go:build linux

// Package blocks has correct tests that sleep in a system call until a timer has fired.
package blocks

import (
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func await(t *testing.T, sleep func(nanoseconds int64)) {
	var fired atomic.Bool
	time.AfterFunc(time.Millisecond, func() { fired.Store(true) })
	for range 100 {
		sleep(1e6)
		if fired.Load() {
			return
		}
	}
	t.Fatal("the timer has not fired")
}

func TestNanosleep(t *testing.T) {
	await(t, func(nanoseconds int64) {
		length := syscall.NsecToTimespec(nanoseconds)
		syscall.Nanosleep(&length, nil)
	})
}

func TestSelect(t *testing.T) {
	await(t, func(nanoseconds int64) {
		length := syscall.NsecToTimeval(nanoseconds)
		syscall.Select(0, nil, nil, nil, &length)
	})
}

func TestTheClockOfABubbleStandsStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, length := time.Now(), syscall.NsecToTimespec(1e6)
		syscall.Nanosleep(&length, nil)
		if passed := time.Since(began); passed != 0 {
			t.Fatal(passed)
		}
	})
}
