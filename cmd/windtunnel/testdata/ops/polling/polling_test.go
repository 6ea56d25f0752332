// Package polling has types whose goroutines still poll when a run of a program has ended.
package polling

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// Gauge loses an update, and Drain then polls for ever.
type Gauge struct{ busy atomic.Int32 }

func (g *Gauge) Work() {
	g.busy.Store(g.busy.Load() + 1)
	g.busy.Store(g.busy.Load() - 1)
}

func (g *Gauge) Drain() {
	for g.busy.Load() != 0 {
		time.Sleep(time.Millisecond)
	}
}

func TestHangs(t *testing.T) {
	ops.Check(t, func() *Gauge { return &Gauge{} }, (*Gauge).Work, (*Gauge).Drain)
}

// Ticker is correct. Its goroutine polls until Close, which many programs do not call.
type Ticker struct{ closed atomic.Bool }

func NewTicker() *Ticker {
	t := &Ticker{}
	go func() {
		for !t.closed.Load() {
			time.Sleep(2 * time.Millisecond)
		}
	}()
	return t
}

func (t *Ticker) Closed() bool { return t.closed.Load() }
func (t *Ticker) Close()       { t.closed.Store(true) }

func TestCorrect(t *testing.T) { ops.Check(t, NewTicker, (*Ticker).Closed, ops.Last((*Ticker).Close)) }
