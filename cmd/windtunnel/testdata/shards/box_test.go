package box

import (
	"sync"
	"testing"
)

func take(goroutines int, first bool) {
	b := &Box{items: []int{1}}
	var takers sync.WaitGroup
	for range goroutines {
		takers.Go(func() { b.Take(first) })
	}
	takers.Wait()
}

func TestTake(t *testing.T) { take(2, true) }

func TestTakeAgain(t *testing.T) { take(3, true) }

func TestTakeLast(t *testing.T) { take(2, false) }
