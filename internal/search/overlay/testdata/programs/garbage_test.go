package programs

import (
	"fmt"
	"hash/fnv"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"time"
)

// It prints a hash of the order in which finalizers and cleanups have run.
func TestFinalizersAndCleanups(t *testing.T) {
	const objects = 3000 // their cleanups fill several blocks of the runtime's queue
	order := fnv.New64()
	for range 5 {
		ran := make(chan int, objects)
		for i := range objects {
			object := &make([]*int, 1+i%40)[0]
			if i%2 == 0 {
				runtime.SetFinalizer(object, func(**int) { ran <- i })
			} else {
				runtime.AddCleanup(object, func(i int) { ran <- i }, i)
			}
		}
		if runtime.GC(); len(ran) > 0 {
			t.Errorf("%d have run during the collection, whose timing no seed determines", len(ran))
		}
		time.Sleep(time.Second)
		if len(ran) < objects-10 { // a register may still point to one
			t.Errorf("%d of %d have run", len(ran), objects)
		}
		for len(ran) > 0 {
			fmt.Fprintln(order, <-ran)
		}
	}
	fmt.Println(order.Sum64())
}

type listNode struct {
	next *listNode
	_    [3]int
}

// withDepth calls a function below some frames.
//
//go:noinline
func withDepth(depth int, f func()) (frame [5]int) {
	if depth == 0 {
		f()
		return frame
	}
	return withDepth(depth-1, f)
}

// It prints a hash of addresses. Programs see them in the order of maps with pointers as keys.
func TestAddressesAfterCollections(t *testing.T) {
	var live *listNode
	for range 500_000 { // a collection needs many buffers for them
		live = &listNode{next: live}
	}
	addresses := fnv.New64()
	for range 3 {
		runtime.GC()
		var allocated sync.WaitGroup
		ends := make(chan struct{})
		for i := range 3000 {
			allocated.Add(1)
			go func() {
				withDepth(i%24, func() { kept = make([]byte, 2000) })
				fmt.Fprintf(addresses, "%p", kept)
				allocated.Done()
				<-ends
			}()
		}
		allocated.Wait()
		close(ends)
	}
	runtime.KeepAlive(live)
	fmt.Println(addresses.Sum64())
}

func TestSettingsOfTheRuntime(t *testing.T) {
	runtime.SetDefaultGOMAXPROCS()
	debug.SetMemoryLimit(20 << 20)
	kept = make([]byte, 30<<20)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range 3 {
		runtime.GC()
		time.Sleep(time.Second)
	}
	if runtime.ReadMemStats(&after); after.NumGC-before.NumGC != 3 {
		t.Errorf("%d collections, want 3", after.NumGC-before.NumGC)
	}
}

func TestCountsGoroutinesAfterACollection(t *testing.T) {
	before := runtime.NumGoroutine()
	for range 100 {
		go time.Sleep(time.Millisecond)
	}
	time.Sleep(time.Second)
	if runtime.GC(); runtime.NumGoroutine() != before {
		t.Errorf("%d goroutines, want %d", runtime.NumGoroutine(), before)
	}
}
