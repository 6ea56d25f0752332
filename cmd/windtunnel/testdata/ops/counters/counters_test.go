package counters

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// Counters hands out numbers. A counter that the variable BUGS names can hand out a number twice.
type Counters struct{ orders, invoices atomic.Int64 }

var bugs = os.Getenv("BUGS")

func next(counter *atomic.Int64, name string) int64 {
	if !strings.Contains(bugs, name) {
		return counter.Add(1)
	}
	number := counter.Load() + 1
	counter.Store(number)
	return number
}

func (c *Counters) Order() int64   { return next(&c.orders, "orders") }
func (c *Counters) Invoice() int64 { return next(&c.invoices, "invoices") }

func TestCounters(t *testing.T) {
	ops.Check(t, func() *Counters { return &Counters{} }, (*Counters).Order, (*Counters).Invoice)
}
