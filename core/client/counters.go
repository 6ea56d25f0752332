package client

import (
	"log/slog"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core/role"
)

// counters count what a client refused, gave up or received out of order.
type counters struct {
	callsFailed    atomic.Uint64
	pushesKnown    atomic.Uint64 // pushes that had been received before
	pushesAhead    atomic.Uint64 // pushes that came before an earlier push had arrived
	pushesDropped  atomic.Uint64 // times that a subscriber's full queue dropped pushes
	callbackPanics atomic.Uint64
}

// group returns the counters that are not zero, for the log.
func (c *counters) group() slog.Value {
	return role.CounterGroup(
		role.Counter{Name: "calls_failed", Count: &c.callsFailed},
		role.Counter{Name: "pushes_known", Count: &c.pushesKnown},
		role.Counter{Name: "pushes_ahead", Count: &c.pushesAhead},
		role.Counter{Name: "pushes_dropped", Count: &c.pushesDropped},
		role.Counter{Name: "callback_panics", Count: &c.callbackPanics},
	)
}
