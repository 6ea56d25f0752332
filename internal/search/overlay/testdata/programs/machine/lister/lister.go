// Package lister reads /proc when it is initialised, as if the machine had as many processes as $PROCESSES says.
package lister

import (
	"math/rand/v2"
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

// Ticks counts those of a ticker that starts after the listing.
var Ticks atomic.Int64

func init() {
	processes, _ := strconv.Atoi(os.Getenv("PROCESSES"))
	if processes == 0 {
		return
	}
	for range processes {
		os.ReadFile("/proc/self/stat")
		done := make(chan uint64)
		go func() { done <- uint64(time.Now().Unix()) }()
		_ = <-done + rand.Uint64()
	}
	go func() {
		for range time.Tick(time.Millisecond) {
			Ticks.Add(1)
		}
	}()
	if os.Getenv("SPIN") != "" {
		for began := time.Now(); time.Since(began) < time.Millisecond; {
		}
	}
}
