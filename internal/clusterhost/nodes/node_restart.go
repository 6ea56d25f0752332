package nodes

import (
	"slices"
	"syscall"
	"time"
)

// restartPolicy says which exits of a node's program are expected. The program is started again after them.
type restartPolicy struct {
	codes []int         // none: all
	delay time.Duration // before the latest restart
}

// The delay doubles while the lives of a program are short, so that a crash loop costs few processes.
const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = 10 * time.Second
)

// expects reports whether the policy, which may be nil, covers an exit code.
func (p *restartPolicy) expects(code int) bool {
	return p != nil && (len(p.codes) == 0 || slices.Contains(p.codes, code))
}

// nextDelay returns how long a program stays down that has run for some time.
func (p *restartPolicy) nextDelay(lived time.Duration) time.Duration {
	if lived >= maxBackoff {
		p.delay = 0
	}
	p.delay = min(max(2*p.delay, minBackoff), maxBackoff)
	return p.delay
}

// asksToStop reports whether a signal is one that a supervisor sends to stop a program.
func asksToStop(s syscall.Signal) bool {
	return s == syscall.SIGTERM || s == syscall.SIGINT || s == syscall.SIGQUIT || s == syscall.SIGKILL
}

// exited handles the end of a program that nobody has asked for: it is started again, or fails the run.
func (c *cluster) exited(n *node, lived time.Duration) {
	switch {
	case c.diskErrors(n) > n.diskErrors: // A program may exit because its disk fails.
		c.restartAfter(n, restartDelay)
	case n.policy.expects(n.code):
		c.restartAfter(n, n.policy.nextDelay(lived))
	case c.injected && c.supervisor.covers(n.woke-int64(lived)):
		c.restartAfter(n, restartDelay+c.supervisor.nextDelay(lived)) // By then, peers have retransmitted their data.
	case !c.failed:
		c.failed, c.ended = true, c.endRecord(n, n.code)
	}
}

// restartAfter starts the program of a node again later, unless the test has stopped or started the node by then.
func (c *cluster) restartAfter(n *node, delay time.Duration) {
	life := c.lives[n.name]
	c.after(delay, func() {
		if c.lives[n.name] == life && !n.ending {
			c.restart(n)
		}
	})
}
