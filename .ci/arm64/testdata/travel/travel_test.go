// Package travel has tests with races, whose failures are recorded on one processor and replayed on another.
package travel

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// loseUpdate runs two increments, between whose halves only a delay lets the other one run.
func loseUpdate(t *testing.T, before func()) {
	t.Helper()
	var count atomic.Int64
	var all sync.WaitGroup
	for range 2 {
		all.Go(func() {
			before()
			count.Store(count.Load() + 1)
		})
	}
	all.Wait()
	if count.Load() != 2 {
		t.Fatal("an update is lost")
	}
}

// raceInMapOrder passes a number of scheduling points before the race that follows from the order of a large map.
func raceInMapOrder[K comparable](t *testing.T, size int, key func(int) K) {
	t.Helper()
	numbers := map[K]int{}
	for i := range size {
		numbers[key(i)] = i
	}
	var order uint32
	for _, i := range numbers {
		order = order*31 + uint32(i)
	}
	t.Log("order", order)
	loseUpdate(t, func() {
		var steps atomic.Int64
		for range order % 23 {
			steps.Add(1)
		}
		time.Sleep(time.Duration(order))
	})
}

type account struct {
	bank   string
	number int32
	rate   float64
}

func TestStringKeys(t *testing.T) {
	raceInMapOrder(t, 500, func(i int) string { return fmt.Sprintf("%*d", i%150, i) })
}

func TestIntKeys(t *testing.T) { raceInMapOrder(t, 3000, func(i int) int { return 7 * i }) }

func TestSmallIntKeys(t *testing.T) { raceInMapOrder(t, 20, func(i int) int32 { return int32(i) }) }

func TestStructKeys(t *testing.T) {
	raceInMapOrder(t, 200, func(i int) account { return account{fmt.Sprint(i % 7), int32(i), float64(i)} })
}

func TestInterfaceKeys(t *testing.T) {
	raceInMapOrder(t, 100, func(i int) fmt.Stringer { return time.Duration(i) })
}

func TestSyncMap(t *testing.T) {
	var numbers sync.Map
	for i := range 20 {
		numbers.Store(fmt.Sprint(i), time.Duration(i))
	}
	var order time.Duration
	for _, i := range numbers.Range {
		order = (order*31 + i.(time.Duration)) % time.Second
	}
	loseUpdate(t, func() { time.Sleep(order) })
}

func TestLockOrder(t *testing.T) {
	var locks [2]sync.Mutex
	var all sync.WaitGroup
	for i := range locks {
		all.Go(func() {
			locks[i].Lock()
			defer locks[i].Unlock()
			locks[1-i].Lock()
			defer locks[1-i].Unlock()
		})
	}
	all.Wait()
}
