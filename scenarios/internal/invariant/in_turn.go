package invariant

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// inTurn checks the order of starts. Among those that wait for their turn or for cores in a datacenter, the one
// with the highest priority begins first; with equal priorities, the one whose job was accepted first. A start
// that waits for anything else, such as a target or a missing datacenter, delays no other. Two jobs never use one
// target at a time, unless both share it.
//
// In a cluster with certificates, clients take turns: while the first job of a client waits, only one job of each other
// client begins in each of its datacenters, however many of them were accepted earlier. That is not checked with a
// ledger, whose jobs are observed with a delay.
type inTurn struct {
	onDisk  bool
	gate    int // the gate's incarnation; a restarted gate reports its queue and its targets again
	starts  orderedMap[workflowKey, start]
	targets orderedMap[string, []holder] // by target, in the order in which they took it
}

// start is a workflow that waits to be dispatched, as last reported.
type start struct {
	key         workflowKey
	priority    uint32
	order       uint64
	owner       string
	datacenters []string
	waits       string                          // the reason; empty if it does not wait
	overtaking  orderedMap[turnOf, workflowKey] // what began while this one was the first of its own owner
}

// turnOf is the turn of an owner in a datacenter.
type turnOf struct{ owner, datacenter string }

// isBefore reports whether a start must begin before another one of the same owner or of lower priority.
func (s *start) isBefore(f fact.StartBegan) bool {
	return s.priority > f.Priority || s.priority == f.Priority && s.owner == f.Owner && s.order < f.Order
}

// holder is a job that has a target.
type holder struct {
	job    string
	shared bool
}

func newInTurn(a *Audit) check.Invariant { return &inTurn{onDisk: a.Shape.Durable()} }

// Name implements check.Invariant.
func (c *inTurn) Name() string { return "in turn" }

// Observe implements check.Invariant.
func (c *inTurn) Observe(o check.Observation) error {
	if o.Node == topo.Gate && o.Incarnation != c.gate {
		*c = inTurn{gate: o.Incarnation, onDisk: c.onDisk}
	}
	switch f := o.Event.(type) {
	case fact.StartQueued:
		key := workflowKey{f.Job, f.Workflow}
		s := c.starts.get(key)
		s.key, s.priority, s.order, s.owner = key, f.Priority, f.Order, f.Owner
		s.datacenters, s.waits = f.Datacenters, cmp.Or(f.Why, waitsForSplit)
		if !s.waitsBehind() {
			s.overtaking = orderedMap[turnOf, workflowKey]{}
		}
		if f.Why == "" {
			return c.overtake(fact.StartBegan{
				Job: f.Job, Workflow: f.Workflow, Priority: f.Priority, Order: f.Order, Owner: f.Owner,
				Datacenters: f.Datacenters,
			})
		}
		c.takeBack(key)
	case fact.StartBegan:
		return c.begin(f)
	case fact.Opened:
		c.starts.get(workflowKey{f.Stream.Job, f.Stream.Workflow}).waits = ""
	case fact.StartDropped:
		c.takeBack(workflowKey{f.Job, f.Workflow})
		c.starts.get(workflowKey{f.Job, f.Workflow}).waits = ""
	case fact.WorkflowMoved:
		if s := c.starts.find(workflowKey{f.Job, f.Workflow}); s != nil && f.To.Ended() {
			s.waits = ""
		}
	case fact.State:
		if f.To.Terminal() {
			c.end(f.Job)
		}
	case fact.TargetTaken:
		return c.take(f)
	case fact.TargetFreed:
		c.free(f.Job, f.Target)
	}
	return nil
}

func (c *inTurn) begin(f fact.StartBegan) error {
	key := workflowKey{f.Job, f.Workflow}
	*c.starts.get(key) = start{key: key, order: f.Order, owner: f.Owner, waits: waitsForSplit}
	for _, s := range c.starts.order {
		if s.waitsBehind() && overlap(s.datacenters, f.Datacenters) && s.isBefore(f) {
			return fmt.Errorf("the start of %s/%s (priority %d, accepted as %d) begins while that of %s/%s "+
				"(priority %d, accepted as %d) waits for its %s", f.Job, f.Workflow, f.Priority, f.Order,
				s.key.job, s.key.workflow, s.priority, s.order, s.waits)
		}
	}
	return c.overtake(f)
}

// overtake checks that the owner of a start which begins, or has cores, lets the starts of others have their turns.
func (c *inTurn) overtake(f fact.StartBegan) error {
	c.serve(f.Owner)
	for _, s := range c.starts.order {
		if !s.waitsBehind() || !overlap(s.datacenters, f.Datacenters) || s.priority != f.Priority ||
			s.owner == f.Owner || c.onDisk || !c.isFirst(s) {
			continue
		}
		for _, datacenter := range f.Datacenters {
			earlier := s.overtaking.get(turnOf{f.Owner, datacenter})
			if earlier.job != "" && earlier.job != f.Job {
				return fmt.Errorf("jobs %s and %s of %s began while job %s of %s waited for its %s: clients take turns",
					earlier.job, f.Job, f.Owner, s.key.job, s.owner, s.waits)
			}
			*earlier = cmp.Or(*earlier, workflowKey{f.Job, f.Workflow})
		}
	}
	return nil
}

// takeBack records that a start was dropped, or waits again without cores: it has overtaken nobody.
func (c *inTurn) takeBack(key workflowKey) {
	for _, s := range c.starts.order {
		for _, earlier := range s.overtaking.order {
			if *earlier == key {
				*earlier = workflowKey{}
			}
		}
	}
}

// serve records that a job of an owner begins or has cores: those that wait for longer than its next one go first.
func (c *inTurn) serve(owner string) {
	for _, s := range c.starts.order {
		if s.owner == owner {
			s.overtaking = orderedMap[turnOf, workflowKey]{}
		}
	}
}

// waitsBehind reports whether a start waits behind others, or for cores that others have.
func (s *start) waitsBehind() bool { return s.waits == waitsForTurn || s.waits == waitsForRoom }

// isFirst reports whether no earlier start of the same owner waits.
func (c *inTurn) isFirst(s *start) bool {
	return !slices.ContainsFunc(c.starts.order, func(other *start) bool {
		return other.owner == s.owner && other.waits != "" && other.order < s.order
	})
}

// Reasons for which a start waits.
const (
	waitsForTurn  = "turn"
	waitsForRoom  = "room"
	waitsForSplit = "split" // It has begun, and is the first of its owner until its datacenters have responded.
)

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(dc string) bool { return slices.Contains(b, dc) })
}

func (c *inTurn) take(f fact.TargetTaken) error {
	holders := c.targets.get(f.Target)
	for _, h := range *holders {
		if h.job != f.Job && !(h.shared && f.Shared) {
			return fmt.Errorf("target %s was taken by %s while %s had it, and not both share it",
				f.Target, f.Job, h.job)
		}
	}
	*holders = append(*holders, holder{f.Job, f.Shared})
	return nil
}

func (c *inTurn) free(job, target string) {
	holders := c.targets.get(target)
	*holders = slices.DeleteFunc(*holders, func(h holder) bool { return h.job == job })
}

// end records a job's end: it no longer waits for anything, and releases its targets.
func (c *inTurn) end(job string) {
	for _, s := range c.starts.order {
		if s.key.job == job {
			s.waits = ""
		}
	}
	for _, holders := range c.targets.order {
		*holders = slices.DeleteFunc(*holders, func(h holder) bool { return h.job == job })
	}
}

// End implements check.Invariant.
func (c *inTurn) End() error { return nil }
