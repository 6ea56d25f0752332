package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/worker"
)

// These timeouts of a datacenter are so short that, within one run, several workers can be declared dead and have their
// load taken over by other workers. A silent worker counts as dead after shortDead, and its load is given up shortGrace
// later.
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
