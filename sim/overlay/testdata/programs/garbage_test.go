package programs

import (
	"fmt"
	"hash/fnv"
	"runtime"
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
