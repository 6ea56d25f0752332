// Package gaps has types of which ops.Check can check only a part, beside one with a bug.
package gaps

import (
	"sync/atomic"
	"testing"

	"github.com/windtunnel/windtunnel/sim/ops"
)

type counter struct{ n atomic.Int64 }

func newCounter() *counter { return &counter{} }

func (c *counter) Next() int64 {
	n := c.n.Load() + 1
	c.n.Store(n)
	return n
}

var samples atomic.Int64

// Sample is true too seldom for the usual sequential runs.
func (*counter) Sample() bool { return samples.Add(1)%8000 == 200 }
func (*counter) Ping()        {}
func (*counter) Wait()        { select {} }

func TestBug(t *testing.T)     { ops.Check(t, newCounter, (*counter).Next) }
func TestRare(t *testing.T)    { ops.Check(t, newCounter, (*counter).Sample) }
func TestBlocked(t *testing.T) { ops.Check(t, newCounter, (*counter).Ping, (*counter).Wait) }
