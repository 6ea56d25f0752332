package invariant

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// bounded checks that a gate takes and keeps no more jobs than it is configured to, whatever clients submit.
type bounded struct {
	active, kept int             // the configured maximums
	gate         int             // the gate's incarnation
	jobs         map[string]bool // that the gate keeps; whether they have ended
}

func newBounded(a *Audit) check.Invariant {
	config := a.Gate
	return &bounded{active: config.ActiveJobs, kept: config.Jobs, jobs: map[string]bool{}}
}

// Name implements check.Invariant.
func (c *bounded) Name() string { return Bounded }

// Observe implements check.Invariant.
func (c *bounded) Observe(o check.Observation) error {
	if o.Node != topo.Gate {
		return nil
	}
	if o.Incarnation != c.gate {
		c.gate = o.Incarnation
		clear(c.jobs)
	}
	switch f := o.Event.(type) {
	case fact.Accepted:
		if !f.Known {
			c.jobs[f.Job] = false
			return c.check()
		}
	case fact.State:
		if _, kept := c.jobs[f.Job]; kept {
			c.jobs[f.Job] = f.To.Terminal()
		}
	case fact.Forgotten:
		delete(c.jobs, f.Job)
	}
	return nil
}

func (c *bounded) check() error {
	active := 0
	for _, ended := range c.jobs {
		if !ended {
			active++
		}
	}
	if active > c.active || len(c.jobs) > c.kept {
		return fmt.Errorf("the gate has %d jobs that run or wait, and keeps %d; the most are %d and %d", active,
			len(c.jobs), c.active, c.kept)
	}
	return nil
}

// End implements check.Invariant.
func (c *bounded) End() error { return nil }
