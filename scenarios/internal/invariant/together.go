package invariant

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// together checks that workflows of a job with the same dependencies, or with none, start in one step, apart from
// delays of their gate. That must hold however few cores there are and whatever other jobs do. Otherwise the target
// gets only a part of the planned load, for a longer time.
type together struct {
	timing                                   // measures durations in a simulation, without the injected delays
	after  orderedMap[workflowKey, []string] // the names of each workflow's dependencies, sorted
	opened orderedMap[groupKey, opening]
}

// groupKey identifies the workflows of a job that have the same dependencies, and so start together. It includes the
// gate's incarnation, because a gate that restarts before it has stored their start starts them again.
type groupKey struct {
	gate       life   // one incarnation of the gate, from boot to crash
	job, after string // after has the names of the dependencies, joined by newlines
}

// opening is the first attempt that a gate has opened for the workflows of one groupKey.
type opening struct {
	workflow string
	since    stopwatch
}

// maxApart is the longest time that a gate may take between opening two workflows of a group, not counting injected
// delays. Workflows that wait for each other's cores start much further apart.
const maxApart = 100 * time.Millisecond

func newTogether(a *Audit) check.Invariant { return &together{timing: a.timing()} }

// Name implements check.Invariant.
func (c *together) Name() string { return Together }

// Observe implements check.Invariant.
func (c *together) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.DependsOn:
		after := c.after.get(workflowKey{f.Job, f.Workflow})
		*after = append(*after, f.On)
		slices.Sort(*after)
	case fact.Opened:
		if f.Stream.Attempt > 1 || !c.canMeasure() {
			return nil
		}
		after := *c.after.get(workflowKey{f.Stream.Job, f.Stream.Workflow})
		first := c.opened.get(groupKey{life{o.Node, o.Incarnation}, f.Stream.Job, strings.Join(after, "\n")})
		if first.workflow == "" {
			*first = opening{f.Stream.Workflow, c.startStopwatch(o.Node, o.At)}
		}
		if apart := c.netElapsed(first.since, o.Node, o.At); apart > maxApart {
			return fmt.Errorf("workflow %s of job %s starts %v after %s, must start with it", f.Stream.Workflow,
				f.Stream.Job, apart, first.workflow)
		}
	default:
		return errIgnored
	}
	return nil
}

// End implements check.Invariant.
func (c *together) End() error { return nil }
