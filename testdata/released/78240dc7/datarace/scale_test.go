package scale

import (
	"sync"
	"testing"
)

var weight, parcels int

//go:noinline
func weigh() { weight++ }

//go:noinline
func count() { parcels++ }

var step = weigh

func TestScale(t *testing.T) {
	var running sync.WaitGroup
	for range 2 {
		running.Go(func() { step() })
	}
	running.Wait()
}
