package client

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/role"
)

// leave is the task that waits for the shutdown request, and then for the callbacks to finish.
func (c *Client) leave() {
	_ = c.env.Sleep(c.env.Context(), core.Forever)
	defer c.stop()
	c.closeAll()
	var stop role.Shutdown
	stop.Begin(c.env.Now(), c.config.StopWithin)
	for {
		c.mu.Lock()
		running := c.runningSubscriptions
		c.mu.Unlock()
		stop.Report(c.env, waitsFor(running))
		if running == 0 || stop.Over(c.env.Now()) {
			return
		}
		_ = c.subscriptionEnded.Wait(c.ctx, stop.UntilNext(c.env.Now()))
	}
}

// closeAll ends all sessions and prevents new ones.
func (c *Client) closeAll() {
	c.mu.Lock()
	c.leaving = true
	sessions := slices.Clone(c.sessions)
	c.mu.Unlock()
	for _, s := range sessions {
		s.leave()
		s.Close()
	}
}

func waitsFor(running int) string {
	if running == 0 {
		return ""
	}
	return fmt.Sprintf("%d subscriptions' callbacks", running)
}

// addRunningSubscriptions adds more, which may be negative, to the number of running tasks that call the callbacks of
// subscriptions.
func (c *Client) addRunningSubscriptions(more int) {
	c.mu.Lock()
	c.runningSubscriptions += more
	c.mu.Unlock()
	c.subscriptionEnded.Notify()
}
