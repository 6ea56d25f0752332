package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// HasLastRelease records that a manager or a worker claims to be of the last release, which would send another load for
// some jobs. These jobs may then fail, so the model expects no more of the run than after any fault.
func (m *Model) HasLastRelease(node string) { m.lastRelease, m.faults.declared = node, false }

// checkEditions requires that a node of the last release gets no workflow that it would misread, and that a result
// calls a share invalid if and only if that was the reason to refuse it.
func (j *job) checkEditions() (first error) {
	old := j.model.lastRelease
	for _, a := range j.attempts {
		isOld := a.node == old || topo.ManagerOf(a.Stream.Datacenter) == old
		if isOld && needsThisRelease(j.workflow(a.Stream.Workflow)) {
			first = earliest(first, a.beginEvent.blame(fmt.Errorf("%v runs, and %s would misread it", a.Stream, old)))
		}
	}
	for _, r := range j.results() {
		isRefused := strings.Contains(r.value.Message, "has an earlier version")
		isInvalid := false
		for i, w := range r.value.Workflows {
			if !slices.ContainsFunc(w.Datacenters, isInvalidInCluster) {
				continue
			}
			isInvalid = true
			if old == "" || !needsThisRelease(&j.spec.Workflows[i]) {
				return r.arrivedIn.blame(fmt.Errorf("workflow %s is invalid, and all nodes understand it", w.Workflow))
			}
		}
		if isRefused && !isInvalid {
			return r.arrivedIn.blame(fmt.Errorf("no share is invalid, and its message is %q", r.value.Message))
		}
	}
	return first
}

func isInvalidInCluster(d protocol.DatacenterEnd) bool {
	return d.Invalid && d.Datacenter != topo.Rogue
}

// needsThisRelease knows the features that package generate draws.
func needsThisRelease(w *protocol.WorkflowSpec) bool {
	i := w.Target.Iteration
	return slices.ContainsFunc(requestsOf(&w.Target), func(t *load.Target) bool { return t.Retries > 0 }) ||
		i != nil && (len(i.Steps) > 0 || i.Rows.Offset > 0 || w.Plan.Closed && i.RowPer != load.PerUser)
}
