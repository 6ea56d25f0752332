package hangs

import (
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// Cart has two calls that hang without concurrency if the variable BUGS names them. The hang of Ship needs every
// operation that the hang of Pay needs.
type Cart struct {
	mu    sync.Mutex
	items int
	paid  bool
}

var bugs = os.Getenv("BUGS")

func (c *Cart) Add() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.items++
}

func (c *Cart) Pay() {
	c.mu.Lock()
	hangs := strings.Contains(bugs, "pay") && c.items == 3
	c.paid = true
	c.mu.Unlock()
	if hangs {
		select {}
	}
}

func (c *Cart) Ship() {
	c.mu.Lock()
	hangs := strings.Contains(bugs, "ship") && c.items > 0 && c.paid
	c.mu.Unlock()
	if hangs {
		select {}
	}
}

func TestCart(t *testing.T) {
	ops.Check(t, func() *Cart { return &Cart{} }, (*Cart).Add, ops.Returns((*Cart).Pay), ops.Returns((*Cart).Ship))
}
