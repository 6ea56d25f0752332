// Package settle says why a simulated cluster has not yet recovered from its faults.
//
// A [Cluster] follows the facts of a run, with any number of gates. When the faults have stopped, the run polls
// [Cluster.Pending] until it returns no reason. The package knows nothing of the faults, and sets no time limit. It
// does not promise that a settled cluster works: the run then submits a probe job to show that.
package settle

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

// Cluster follows the facts of all nodes.
type Cluster struct {
	world *sim.World
	shape *topo.Shape

	gate       process                  // with several gates, the latest leader
	token      uint64                   // the fencing token of that leader; 0 with a single gate
	managers   map[string][]process     // by datacenter: managers that believe they lead, the latest first
	heartbeats map[string]time.Duration // by node: when a manager last responded to its worker
	work       []work                   // unfinished work
	repeatedAt time.Duration            // when the gate last got an entry that it did not apply
}

// process is one incarnation of a node.
type process struct {
	node        string
	incarnation int
}

// work is a job, an attempt or a client's session that a process must finish before the cluster has settled.
type work struct {
	process
	kind, subject string
}

// The kinds of work, as they appear in the result of Pending.
const (
	job     = "has not ended job"
	attempt = "still runs"
	session = "has no result of job"
)

// Watch begins to follow a World. It reads shape only in Pending.
func Watch(world *sim.World, shape *topo.Shape) *Cluster {
	c := &Cluster{world: world, shape: shape, managers: map[string][]process{}, heartbeats: map[string]time.Duration{}}
	world.Observe(c.observe)
	return c
}

func (c *Cluster) observe(o sim.Observation) {
	by := process{o.Node, o.Incarnation}
	set := func(kind, subject string, isOpen bool) {
		c.work = slices.DeleteFunc(c.work, func(w work) bool { return w == work{by, kind, subject} })
		if isOpen {
			c.work = append(c.work, work{by, kind, subject})
		}
	}
	switch f := o.Event.(type) {
	case fact.TermBegan:
		if f.Token > c.token { // The earlier gate drops its jobs without a fact.
			c.gate, c.token = by, f.Token
			c.work = slices.DeleteFunc(c.work, func(w work) bool { return w.kind == job })
		}
	case fact.Leads:
		// A late response may make a manager lead for a moment, in a term that is over.
		leaders := slices.DeleteFunc(c.managers[f.Datacenter], func(p process) bool { return p == by })
		if f.Term > 0 {
			leaders = slices.Insert(leaders, 0, by)
		}
		c.managers[f.Datacenter] = leaders
	case fact.Heartbeat:
		if f.Answered {
			c.heartbeats[o.Node] = o.At
		}
	case fact.NotApplied:
		c.repeatedAt = o.At
	case fact.State:
		set(job, f.Job, !f.To.Terminal() && (c.token == 0 || by == c.gate))
	case fact.Restored:
		set(job, f.Job, !f.State.Terminal() && (c.token == 0 || by == c.gate))
	case fact.LoadAccepted:
		set(attempt, f.Stream.String(), true)
	case fact.LoadEnded:
		set(attempt, f.Stream.String(), false)
	case fact.Followed:
		set(session, f.Job, f.After == 0) // A resumed session may already have had the job's last push.
	case fact.Learned: // A client has received the job's result.
		set(session, f.Job, false)
	case fact.Unfollowed:
		set(session, f.Job, false)
	case fact.NotFinished:
		set(session, f.Job, false)
	case fact.GateGone:
		set(session, f.Job, false)
	}
}

// Pending returns why the cluster has not settled, or "". It has settled when its nodes have heard from each other
// since the faults ended, each job has ended, its clients know that, and no load runs.
func (c *Cluster) Pending(faultsEnded time.Duration) string {
	for _, name := range c.shape.Servers() {
		if !c.world.Node(name).HasTasks() {
			return "the process of " + name + " has ended"
		}
	}
	gate := topo.Gate
	if c.shape.Gates > 0 {
		gate = c.gate.node
		if !c.runs(c.gate) {
			return "no gate leads"
		}
	}
	for dc := range c.shape.Datacenters {
		leaders := c.managers[topo.Datacenter(dc)]
		latest := slices.IndexFunc(leaders, c.runs)
		if latest < 0 {
			return "no manager leads " + topo.Datacenter(dc)
		}
		manager := leaders[latest]
		for _, link := range []sim.Link{{From: manager.node, To: gate}, {From: gate, To: manager.node}} {
			if at, _ := c.world.LastDelivered(link.From, link.To); at <= faultsEnded {
				return link.To + " has no message from " + link.From
			}
		}
		for i := range c.shape.Workers {
			if name := topo.Worker(dc, i); c.heartbeats[name] <= faultsEnded {
				return "no manager responds to the heartbeats of " + name
			}
		}
	}
	if c.world.Now() < c.repeatedAt+200*time.Millisecond { // Rare branches can leave a long queue of repeated entries.
		return "a manager still relays old entries"
	}
	for _, w := range c.work {
		if c.runs(w.process) {
			return w.node + " " + w.kind + " " + w.subject
		}
	}
	return ""
}

// runs reports whether an incarnation of a node is still alive.
func (c *Cluster) runs(p process) bool {
	node := c.world.Node(p.node)
	return node != nil && node.HasTasks() && node.Incarnation() == p.incarnation
}
