package manager

import (
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// callers records since when workers have been calling a manager that does not lead. Workers do so only while their
// leader does not respond. The manager's task writes these times, and the task that sends heartbeats to the gate reads
// them.
type callers struct{ first, last atomic.Int64 } // core.Instant; 0: no worker has called

// callerHeartbeats is a duration, in heartbeat intervals. Workers that have not called for this long have found a
// leader. Workers count as waiting only after calling for this long, because a starting worker tries each manager once.
const callerHeartbeats = 3

func (c *callers) add(now core.Instant, heartbeat time.Duration) {
	if last := c.last.Swap(int64(now)); last == 0 || now.Sub(core.Instant(last)) > callerHeartbeats*heartbeat {
		c.first.Store(int64(now))
	}
}

// areWaiting reports whether workers have lost their leader, and still run their load. They stop it when they have had
// no leader for config.silence.
func (c *callers) areWaiting(now core.Instant, config *Config) bool {
	first, last := core.Instant(c.first.Load()), core.Instant(c.last.Load())
	span := callerHeartbeats * config.Heartbeat
	return last.Sub(first) >= span && now.Sub(last) <= span && now.Sub(first) < config.silence()
}
