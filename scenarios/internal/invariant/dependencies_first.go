package invariant

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// dependenciesFirst checks that no part of a workflow is dispatched, and no attempt of it opened, before every workflow
// that it depends on has completed. A workflow is skipped only if a dependency has ended without completing. Workflows
// change state only as allowed, and only completed workflows provide values, such as a token, to later workflows. These
// values are the job's context, and each version of a context has one content.
type dependenciesFirst struct {
	workflows orderedMap[workflowKey, progress]
	contexts  orderedMap[string, contextOf] // by job
}

// progress is the state of a workflow, and what it depends on.
type progress struct {
	state    protocol.WorkflowState
	after    []string // the workflows that it depends on
	provided bool     // its values are in the context, so it must complete
}

// contextOf is the context that a job's workflows have provided.
type contextOf struct {
	version uint64            // the latest version
	digests map[uint64]uint64 // the digest of the content, by version
}

func newDependenciesFirst() check.Invariant { return &dependenciesFirst{} }

// Name implements check.Invariant.
func (c *dependenciesFirst) Name() string { return "dependencies first" }

// Observe implements check.Invariant.
func (c *dependenciesFirst) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.DependsOn:
		w := c.workflows.get(workflowKey{f.Job, f.Workflow})
		w.after = append(w.after, f.On)
	case fact.WorkflowMoved:
		return c.move(f)
	case fact.Opened:
		return c.ready(f.Stream.Job, f.Stream.Workflow, "was opened")
	case fact.ContextMade:
		return c.provide(f)
	default:
		return errIgnored
	}
	return nil
}

// workflowMoves returns the allowed next states. DISPATCHED returns to PENDING when the workflow loses its turn to
// start, and has to wait in the queue again.
func workflowMoves(from protocol.WorkflowState) []protocol.WorkflowState {
	switch from {
	case protocol.WorkflowPending:
		return []protocol.WorkflowState{protocol.WorkflowDispatched, protocol.WorkflowCancelled,
			protocol.WorkflowSkipped, protocol.WorkflowFailed}
	case protocol.WorkflowDispatched:
		return []protocol.WorkflowState{protocol.WorkflowRunning, protocol.WorkflowFailed,
			protocol.WorkflowCancelled, protocol.WorkflowPending, protocol.WorkflowPartial}
	case protocol.WorkflowRunning:
		return []protocol.WorkflowState{protocol.WorkflowCompleted, protocol.WorkflowFailed,
			protocol.WorkflowCancelled, protocol.WorkflowPartial}
	}
	return nil
}

func (c *dependenciesFirst) move(f fact.WorkflowMoved) error {
	w := c.workflows.get(workflowKey{f.Job, f.Workflow})
	was := max(w.state, protocol.WorkflowPending) // the initial state, which no fact reports
	if f.From != was || !slices.Contains(workflowMoves(was), f.To) {
		return fmt.Errorf("workflow %s/%s went from %v to %v, it was %v",
			f.Job, f.Workflow, f.From, f.To, was)
	}
	w.state = f.To
	if w.provided && f.To != protocol.WorkflowCompleted {
		return fmt.Errorf("workflow %s/%s became %v, but had provided values", f.Job, f.Workflow, f.To)
	}
	switch f.To {
	case protocol.WorkflowDispatched, protocol.WorkflowRunning:
		return c.ready(f.Job, f.Workflow, "became "+f.To.String())
	case protocol.WorkflowSkipped:
		return c.skip(f)
	}
	return nil
}

// ready returns an error if a dependency of the workflow has not completed.
func (c *dependenciesFirst) ready(job, workflow, what string) error {
	for _, on := range c.workflows.get(workflowKey{job, workflow}).after {
		if state := c.workflows.get(workflowKey{job, on}).state; state != protocol.WorkflowCompleted {
			return fmt.Errorf("workflow %s/%s %s while %s, which it waits for, was %v",
				job, workflow, what, on, max(state, protocol.WorkflowPending))
		}
	}
	return nil
}

// skip returns an error unless a dependency of the workflow has ended without completing.
func (c *dependenciesFirst) skip(f fact.WorkflowMoved) error {
	after := c.workflows.get(workflowKey{f.Job, f.Workflow}).after
	for _, on := range after {
		state := c.workflows.get(workflowKey{f.Job, on}).state
		if state.Ended() && state != protocol.WorkflowCompleted {
			return nil
		}
	}
	return fmt.Errorf("workflow %s/%s was skipped, and none of %v has ended without completing",
		f.Job, f.Workflow, after)
}

// provide checks a new version of a context.
func (c *dependenciesFirst) provide(f fact.ContextMade) error {
	c.workflows.get(workflowKey{f.Job, f.Workflow}).provided = true
	v := c.contexts.get(f.Job)
	if v.digests == nil {
		v.digests = map[uint64]uint64{}
	}
	digest, known := v.digests[f.Version]
	switch {
	case known && digest != f.Digest:
		return fmt.Errorf("version %d of the context of %s was made twice, of different content",
			f.Version, f.Job)
	case f.Version < v.version:
		return fmt.Errorf("version %d of the context of %s comes after %d", f.Version, f.Job, v.version)
	}
	v.version, v.digests[f.Version] = f.Version, f.Digest
	return nil
}

// End implements check.Invariant.
func (c *dependenciesFirst) End() error { return nil }
