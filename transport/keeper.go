package transport

import (
	"errors"
	"fmt"
	"time"
)

// errSilent says that a peer is gone, paused or partitioned, and has not closed the connection.
var errSilent = errors.New("no sign of life")

// silentLimit is the number of consecutive checks without data at which a connection is ended. Earlier ones send
// a ping.
const silentLimit = 4

// keepAliveLoop pings silent connections and ends those that do not respond. A peer that has stopped reading does not
// respond either.
func (e *endpoint) keepAliveLoop() {
	defer e.node.network.Done()
	ticker := time.NewTicker(e.node.config.KeepAlive)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-e.closing.Done():
			return
		}
		for _, c := range e.connections() {
			c.checkSilence()
		}
	}
}

// checkSilence pings a connection that has received nothing since the last check, or ends it after silentLimit checks.
// It also ends one whose peer's certificate no longer counts.
func (c *conn) checkSilence() {
	if err := c.checkCertificate(); err != nil {
		c.end(err)
		return
	}
	if c.received.Swap(false) {
		c.silent = 0
		return
	}
	c.silent++
	if c.silent >= silentLimit {
		c.end(fmt.Errorf("%w for %v", errSilent, silentLimit*c.endpoint.node.config.KeepAlive))
		return
	}
	c.out.notify(func(control *control) { control.ping = true })
}
