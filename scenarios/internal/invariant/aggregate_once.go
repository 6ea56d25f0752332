package invariant

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// aggregateOnce checks the aggregates of each workflow: the results that the gate combines from its datacenters.
// Revision 1 is made once, before the job's end, and later revisions only after that end. Each revision has the
// datacenters of the previous revision, and at least one more. When the gate forgets a job, every complete datacenter
// must be in an aggregate. A datacenter is complete when its result has arrived, and the gate has closed each of its
// attempts or has applied the attempt's final entry.
type aggregateOnce struct {
	workflows orderedMap[workflowKey, aggregates]
	shares    orderedMap[shareKey, datacenterShare]
	jobs      map[string]bool // the jobs that have reached a terminal state
}

type workflowKey struct{ job, workflow string }

// aggregates describes the latest aggregate of a workflow.
type aggregates struct {
	revision    uint64
	datacenters []string
}

// datacenterShare is the state of a datacenter's part of a workflow.
type datacenterShare struct {
	key      shareKey
	result   bool                  // the datacenter's result has arrived
	open     map[stats.Stream]bool // attempts that are not closed, and whose final entry is not applied
	opened   bool                  // at least one attempt was opened
	outdated bool                  // an attempt was lost after the result, so the manager has to send another
}

func newAggregateOnce() check.Invariant { return &aggregateOnce{jobs: map[string]bool{}} }

// Name implements check.Invariant.
func (c *aggregateOnce) Name() string { return "aggregate once" }

// Observe implements check.Invariant.
func (c *aggregateOnce) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Aggregated:
		return c.aggregate(f)
	case fact.State:
		if f.To.Terminal() {
			c.jobs[f.Job] = true
		}
	case fact.ResultIn:
		if f.Verdict != "stale token" {
			s := c.shareOf(f.Job, f.Workflow, f.Datacenter)
			// The verdict "changed" means that this result replaces the datacenter's earlier result.
			s.result, s.outdated = true, s.outdated && f.Verdict != "changed"
		}
	case fact.Opened:
		s := c.stream(f.Stream)
		s.opened = true
		s.open[f.Stream] = true
	case fact.Applied:
		if f.Final {
			delete(c.stream(f.Stream).open, f.Stream)
		}
	case fact.StreamClosed:
		s := c.stream(f.Stream)
		s.outdated = s.outdated || s.result && s.open[f.Stream]
		delete(s.open, f.Stream)
	case fact.Forgotten:
		if o.Node == topo.Gate {
			return c.forget(f.Job)
		}
	default:
		return errIgnored
	}
	return nil
}

func (c *aggregateOnce) stream(s stats.Stream) *datacenterShare {
	return c.shareOf(s.Job, s.Workflow, s.Datacenter)
}

func (c *aggregateOnce) shareOf(job, workflow, datacenter string) *datacenterShare {
	key := shareKey{job, workflow, datacenter}
	s := c.shares.get(key)
	if s.open == nil {
		s.key, s.open = key, map[stats.Stream]bool{}
	}
	return s
}

func (c *aggregateOnce) aggregate(f fact.Aggregated) error {
	a := c.workflows.get(workflowKey{f.Job, f.Workflow})
	if f.Revision != a.revision+1 {
		return fmt.Errorf("aggregate %d of %s/%s comes after %d", f.Revision, f.Job, f.Workflow, a.revision)
	}
	if first := f.Revision == 1; first == c.jobs[f.Job] {
		return fmt.Errorf(
			"aggregate %d of %s/%s: the first comes before the job's end, revisions after it; the job has ended: %v",
			f.Revision, f.Job, f.Workflow, c.jobs[f.Job])
	}
	for _, dc := range a.datacenters {
		if !slices.Contains(f.Datacenters, dc) {
			return fmt.Errorf("aggregate %d of %s/%s has lost datacenter %s",
				f.Revision, f.Job, f.Workflow, dc)
		}
	}
	if f.Revision > 1 && len(f.Datacenters) <= len(a.datacenters) {
		return fmt.Errorf("aggregate %d of %s/%s brings no datacenter more: it has %v, after %v",
			f.Revision, f.Job, f.Workflow, f.Datacenters, a.datacenters)
	}
	for _, dc := range f.Datacenters {
		if s := c.shareOf(f.Job, f.Workflow, dc); !s.whole() {
			return fmt.Errorf(
				"aggregate %d of %s/%s holds datacenter %s, which is not whole: result %v, %d attempts open",
				f.Revision, f.Job, f.Workflow, dc, s.result, len(s.open))
		}
	}
	a.revision, a.datacenters = f.Revision, slices.Clone(f.Datacenters)
	return nil
}

// whole reports whether the datacenter is complete; see aggregateOnce.
func (s *datacenterShare) whole() bool { return s.result && s.opened && len(s.open) == 0 }

// forget checks that no result is missing when the gate forgets a job.
func (c *aggregateOnce) forget(job string) error {
	for _, s := range c.shares.order {
		in := c.workflows.get(workflowKey{job, s.key.workflow}).datacenters
		if s.key.job == job && s.whole() && !s.outdated && !slices.Contains(in, s.key.datacenter) {
			return fmt.Errorf("the gate forgot job %s, and the result of %s from %s is in no aggregate",
				job, s.key.workflow, s.key.datacenter)
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *aggregateOnce) End() error { return nil }
