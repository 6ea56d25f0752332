package invariant

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// The states that must end.
const (
	levelRaised   stateKind = "the level of job %s is above NONE"
	unsaved       stateKind = "a checkpoint of job %s is being written"
	cancelling    stateKind = "job %s is being cancelled"
	unrestored    stateKind = "job %s is in the ledger, and no gate has it"
	leaderless    stateKind = "no gate leads%s"
	bufferFilled  stateKind = "the gauge %s is above NONE"
	suspected     stateKind = "worker %s is suspected"
	standingBy    stateKind = "it stands by in %s"
	withoutReply  stateKind = "no manager responds to its heartbeats%s"
	stopping      stateKind = "%s is being stopped"
	withoutResult stateKind = "it waits for the result of job %s"
)

// localSlack is the time that a node has for noticing its own timeout.
const localSlack = time.Second

func (c *statesEnd) observeGate(by life, event core.Event) {
	gate := &c.audit.Gate
	switch f := event.(type) {
	case fact.Level:
		c.end(by, f.Job, levelRaised)
		if f.To > backpressure.None { // The level of a manager expires after three of its heartbeats.
			c.begin(transient{
				of: by, kind: levelRaised, subject: f.Job, justified: c.isUnderPressure,
				within: 3*max(gate.Heartbeat, c.audit.managerHeartbeat()) + localSlack,
			})
		}
	case fact.Stored:
		c.begin(transient{of: by, kind: unsaved, subject: f.Job, within: c.settle(), justified: c.lacksGate})
	case fact.Saved:
		c.end(by, f.Job, unsaved)
		c.expectRestore(by, f.Job)
	case fact.Restored:
		c.expectRestore(by, f.Job)
	case fact.CancelTaken:
		if f.Accepted && !f.Again && !c.audit.Ended(f.Job) {
			c.begin(transient{of: by, kind: cancelling, subject: f.Job, within: gate.CancelWait + localSlack})
		}
	case fact.State:
		if f.To.Terminal() {
			c.end(by, f.Job, cancelling)
		}
	case fact.Forgotten:
		c.end(by, f.Job, levelRaised, unsaved)
	case fact.TermBegan:
		c.open = slices.DeleteFunc(c.open, func(s *transient) bool {
			return topo.IsGate(s.of.node) && s.kind != unrestored
		})
		c.begin(transient{
			of: by, kind: leaderless, outlives: true, within: c.settle(),
			justified: func() bool { return c.isRunning(by) || c.lacksGate() },
		})
	}
}

// expectRestore requires that another process of a gate continues a stored job when this one has gone.
func (c *statesEnd) expectRestore(by life, job string) {
	c.begin(transient{
		of: by, kind: unrestored, subject: job, outlives: true, within: c.settle(),
		justified: func() bool { return c.isRunning(by) || c.lacksGate() || !c.audit.isStored(job) },
	})
}

func (c *statesEnd) observeManager(by life, event core.Event) {
	switch f := event.(type) {
	case fact.Pressure:
		*c.gauges.get(gaugeOf{by, f.Gauge}) = pressed{by, f.To > backpressure.None}
		c.restart(levelRaised)
		c.end(by, f.Gauge, bufferFilled)
		if f.Gauge == "relay" && f.To > backpressure.None {
			c.begin(transient{
				of: by, kind: bufferFilled, subject: f.Gauge, within: c.settle(), justified: c.lacksGate,
			})
		}
	case fact.WorkerHealth:
		c.end(by, f.Worker, suspected)
		if f.Health == "suspected" && !c.hasLeft(f.Worker) {
			c.begin(transient{
				of: by, kind: suspected, subject: f.Worker, within: c.audit.givenUpAfter() + localSlack,
				justified: func() bool { return c.anyServes(f.Worker) || c.hasLeft(f.Worker) },
			})
		}
	case fact.Leads:
		c.open = slices.DeleteFunc(c.open, func(s *transient) bool { return s.of == by })
		if f.Term == 0 {
			c.expectLead(by, f.Datacenter)
		}
	}
}

// expectLead requires that a standby leads when no other manager of its datacenter is left.
func (c *statesEnd) expectLead(by life, datacenter string) {
	others := slices.DeleteFunc(c.audit.Shape.ManagersOf(datacenter), func(name string) bool { return name == by.node })
	c.begin(transient{
		of: by, kind: standingBy, subject: datacenter, within: 6*c.audit.managerHeartbeat() + c.settle(),
		justified: func() bool { return c.lacksGate() || c.anyServes(others...) },
	})
}

func (c *statesEnd) observeWorker(by life, event core.Event) {
	switch f := event.(type) {
	case fact.Heartbeat:
		waits := func(s *transient) bool { return s.of == by && s.kind == withoutReply }
		if f.Answered {
			c.end(by, "", withoutReply)
		} else if !slices.ContainsFunc(c.open, waits) {
			c.begin(transient{of: by, kind: withoutReply, within: c.settle(), justified: c.lacksManager})
		}
	case fact.StopReached:
		if c.audit.Model.RunsReliably(f.Stream) {
			c.begin(transient{
				of: by, kind: stopping, subject: f.Stream.String(), within: worker.DefaultConfig().Drain + localSlack,
			})
		}
	case fact.LoadEnded:
		c.end(by, f.Stream.String(), stopping)
	}
}

func (c *statesEnd) observeClient(by life, event core.Event) {
	switch f := event.(type) {
	case fact.Followed:
		c.begin(transient{
			of: by, kind: withoutResult, subject: f.Job, within: c.settle(),
			justified: func() bool { return !c.audit.Ended(f.Job) || c.lacksGate() },
		})
	case fact.Learned:
		c.end(by, f.Job, withoutResult)
	case fact.Unfollowed:
		c.end(by, f.Job, withoutResult)
	case fact.NotFinished:
		c.end(by, f.Job, withoutResult)
	case fact.GateGone:
		c.end(by, f.Job, withoutResult)
	}
}

// pressed is whether a gauge of a manager is above NONE.
type pressed struct {
	manager  life
	isRaised bool
}

// restart starts the time of all states of a kind again: they have had a reason since the last scan.
func (c *statesEnd) restart(kind stateKind) {
	for _, s := range c.open {
		if s.kind == kind {
			s.since = stopwatch{}
		}
	}
}

// isUnderPressure reports whether a running manager has a gauge above NONE.
func (c *statesEnd) isUnderPressure() bool {
	return slices.ContainsFunc(c.gauges.order, func(g *pressed) bool { return g.isRaised && c.isRunning(g.manager) })
}

// lacksGate reports whether no gate can serve.
func (c *statesEnd) lacksGate() bool {
	shape := c.audit.Shape
	return !c.anyServes(shape.GateNames()...) || shape.Gates > 0 && !c.anyServes(topo.Ledger)
}

// lacksManager reports whether some datacenter has no manager that can serve.
func (c *statesEnd) lacksManager() bool {
	for dc := range c.audit.Shape.Datacenters {
		if !c.anyServes(c.audit.Shape.ManagersOf(topo.Datacenter(dc))...) {
			return true
		}
	}
	return c.lacksGate()
}

// hasLeft reports whether a process of a node has shut down. Its manager removes it without a fact.
func (c *statesEnd) hasLeft(name string) bool {
	node := c.audit.World.Node(name)
	for n := 0; node != nil && n <= node.Incarnation(); n++ {
		if c.leavers.find(life{name, n}) != nil {
			return true
		}
	}
	return node == nil
}
