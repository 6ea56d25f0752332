package invariant

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// These bounds are promised in docs/operating/outages.md, under "Stopping the load during an outage".
const (
	stopsWithin = 10 * time.Second
	// A pause takes effect a second after it is confirmed. The other 3 s allow for clock errors and for a late start of
	// the plan.
	pausesWithin = 4 * time.Second
)

// loadStops checks that the target stops receiving a job's requests soon after the user has interrupted or cancelled
// the job, or after an aborting threshold is crossed at the target. Neither a failing ledger nor a wrong wall clock
// extends the bounds, but an outage of the network does.
//
// In every run, it also checks that no load is sent for a workflow that the gate has ended, whatever the reason was.
type loadStops struct {
	timing
	audit *Audit
	ended orderedMap[workflowKey, endedWorkflow]
}

// endedWorkflow is the gate's decision that a workflow is over.
type endedWorkflow struct {
	state protocol.WorkflowState
	since stopwatch // with the delays of all nodes
}

// Name implements check.Invariant.
func (c *loadStops) Name() string { return LoadStops }

// Observe implements check.Invariant.
func (c *loadStops) Observe(o check.Observation) error {
	if !c.canMeasure() {
		return errIgnored
	}
	switch f := o.Event.(type) {
	case fact.WorkflowMoved:
		if f.To.Ended() {
			*c.ended.get(workflowKey{f.Job, f.Workflow}) = endedWorkflow{f.To, stopwatch{c.now(), c.audit.allDelays()}}
		}
	case *released:
		if w := c.ended.find(workflowKey{f.stream.Job, f.stream.Workflow}); w != nil {
			return c.checkRelease(f, w, o)
		}
	default:
		return errIgnored
	}
	return nil
}

// checkRelease checks load of a workflow that has ended. After a fault, the order to stop may arrive only when the
// cluster has settled. Without a gate or a manager it cannot arrive at all, and NoStrayLoad has the bound instead.
func (c *loadStops) checkRelease(f *released, w *endedWorkflow, o check.Observation) error {
	a, since := c.audit, w.since.at
	if lastFault := c.faultsEnd(); lastFault > 0 {
		since = max(since, lastFault+c.settleTime())
	}
	bound := withClockDrift(twoHeartbeats) + a.allDelays() - w.since.delayed
	if o.At-since > bound && a.anyRuns(a.Shape.GateNames()) && a.anyRuns(a.Shape.ManagersOf(f.stream.Datacenter)) {
		return fmt.Errorf("%s released %v %v after its workflow became %v, must stop within %v",
			o.Node, f.stream, o.At-w.since.at, w.state, bound+since-w.since.at)
	}
	return nil
}

// End implements check.Invariant.
func (c *loadStops) End() error {
	for _, x := range c.audit.exits { // Each exit describes a run of the load test command that has ended.
		seen := c.audit.targetLogOf(x.job, x.file)
		for _, s := range x.Stops {
			what, bound := "its user has stopped it", stopsWithin
			if s.IsPause {
				what, bound = "its pause was confirmed", pausesWithin+x.LateStart
			}
			if err := x.checkStop(c.audit.targetLogOf(s.Job, nil).last, s.At, bound); err != nil {
				return fmt.Errorf("job %s, after %s, %w", s.Job, what, err)
			}
		}
		for _, t := range x.file.Thresholds {
			if !t.Aborts || x.Stalls { // A stall of the load generator may have caused the crossing.
				continue
			}
			// crossed is since when the threshold has certainly stayed crossed, or 0.
			if crossed := seen.crossedAt(t, seen.measured(t), true); crossed > 0 {
				if err := x.checkStop(seen.last, crossed, stopsWithin); err != nil {
					return fmt.Errorf("job %s, after %q was crossed at the target, %w", x.job, t, err)
				}
			}
		}
	}
	return nil
}

// checkStop requires that the last request was sent within a bound after a time. The bound starts anew after an outage
// that blocks the order to stop.
func (x *exit) checkStop(last, from, bound time.Duration) error {
	due := from + bound
	for _, p := range x.Blocked {
		if p.From < due {
			due = max(due, p.Until+bound)
		}
	}
	if last > due {
		return fmt.Errorf("has sent load from +%v until +%v, must stop within %v", from, last, due-from)
	}
	return nil
}
