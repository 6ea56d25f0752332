package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/worker"
)

// Short timeouts of a datacenter: short enough for several lost workers and successors in one run.
const (
	shortHeartbeat = 250 * time.Millisecond
	shortDead      = 800 * time.Millisecond
	shortGrace     = 400 * time.Millisecond
)

// shortTimeouts makes a manager consider workers dead soon.
func shortTimeouts(_ *Stage, _ int, c *manager.Config) {
	c.Heartbeat, c.Suspected = shortHeartbeat, 2*shortHeartbeat
	c.Dead, c.Grace = shortDead, shortGrace
}

// shortWorkerTimeouts makes a worker stop itself as soon as a manager with short timeouts may consider it dead.
func shortWorkerTimeouts(_ *Stage, c *worker.Config) {
	c.Heartbeat, c.Dead, c.Grace = shortHeartbeat, shortDead, shortGrace
}
