package programs

import (
	"sync/atomic"
	"testing"
)

// Nothing but a function of sync/atomic tells this test that the other goroutine has run.
func TestWaitsWithAtomicFunctions(t *testing.T) {
	var ready int32
	go func() { atomic.StoreInt32(&ready, 1) }()
	for atomic.LoadInt32(&ready) == 0 {
	}
}
