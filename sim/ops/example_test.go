package ops_test

import (
	"sync"
	"testing"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// Stock counts what is in a store.
type Stock struct {
	mu    sync.Mutex
	items int
}

func (s *Stock) Add(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items += n
}

func (s *Stock) Take() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.items <= 0 {
		return false
	}
	s.items--
	return true
}

// t stands for the parameter of a test function. An Example has no such parameter, so TestStock runs the Example.
var t *testing.T

func TestStock(test *testing.T) {
	t = test
	Example()
}

// This is the whole body of a test function with the parameter t. It checks that concurrent calls of Add and Take on a
// new Stock behave like the same calls in some sequential order.
func Example() {
	ops.Check(t, func() *Stock { return &Stock{} }, (*Stock).Add, (*Stock).Take)
}
