package invariant

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// attemptLiveness is the part of liveness about attempts. An attempt that the gate opened must not be forgotten while
// its job is not terminal, its gate is up and its datacenter has a manager. Once faults stop, a running process must
// run it, or it must have run to its end or be closed, within the time after which a worker is considered dead + 10 s.
// If links were slow, the time of a slow link's last packet is added, since it delays all packets behind it.
type attemptLiveness struct {
	timing
	audit    *Audit
	attempts orderedMap[stats.Stream, attemptState]
	leaving  bool            // the gate is shutting down, and no job outlives it
	open     []*attemptState // those neither closed nor run to their end
}

// attemptState is one attempt.
type attemptState struct {
	stream          stats.Stream
	notRunningSince time.Duration // since when no process is known to run it
	by              life          // the process that accepted it; without a name if there is none yet
	ended           bool
}

func (c *attemptLiveness) observe(o check.Observation) {
	switch f := o.Event.(type) {
	case fact.Opened:
		a := c.attempts.get(f.Stream)
		*a = attemptState{stream: f.Stream, notRunningSince: o.At}
		c.open = append(c.open, a)
	case fact.LoadAccepted:
		c.attempts.get(f.Stream).by = life{o.Node, o.Incarnation}
	case fact.Applied:
		a := c.attempts.get(f.Stream)
		a.ended = a.ended || f.Final
	case fact.StreamClosed:
		c.attempts.get(f.Stream).ended = true
	case fact.Forgotten:
		if c.measured() && c.writable() > 0 {
			c.abandon(f.Job, o.Node)
		}
	case fact.Leaving:
		c.leaving = c.leaving || o.Node == topo.Gate
	case fact.State:
		if f.To.Terminal() {
			c.end(f.Job)
		}
	}
}

// end records the end of a job: its attempts are no longer needed.
func (c *attemptLiveness) end(job string) {
	for _, a := range c.open {
		a.ended = a.ended || a.stream.Job == job
	}
}

// abandon records that a node has forgotten a job during an outage of the ledger that outlasted its retention. If it is
// a manager, nobody is left to close its attempts: the job ends when its time is up, which liveness still requires.
func (c *attemptLiveness) abandon(job, node string) {
	for _, a := range c.open {
		if a.stream.Job == job && slices.Contains(c.audit.Shape.ManagersOf(a.stream.Datacenter), node) {
			a.ended = true
		}
	}
}

func (c *attemptLiveness) scan(now, faultsEnded time.Duration) error {
	c.open = slices.DeleteFunc(c.open, func(a *attemptState) bool { return a.ended })
	if c.leaving {
		return nil
	}
	for _, a := range c.open {
		isUp, delayed := false, c.delayed(topo.Gate)
		for _, name := range c.audit.Shape.ManagersOf(a.stream.Datacenter) {
			manager := c.audit.World.Node(name)
			isUp = isUp || manager != nil && manager.Up()
			delayed += c.delayed(name)
		}
		gate := c.audit.World.Node(topo.Gate)
		isUp = isUp && (gate == nil || gate.Up()) // nobody else can close it, or repeat a lost request to run it
		if !isUp || a.by.node != "" && c.isRunning(a.by) {
			a.notRunningSince = now
			continue
		}
		elapsed := now - max(a.notRunningSince, faultsEnded) - delayed
		bound := drifted(c.audit.givenUpAfter() + c.audit.earlierLeaders() + 10*time.Second)
		if elapsed > bound && c.slowed() {
			bound += c.settle()
		}
		if elapsed > bound {
			return fmt.Errorf("%v is neither run nor closed for %v after the last fault, must be within %v",
				a.stream, elapsed, bound)
		}
	}
	return nil
}
