package job

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/wire"
)

// jobPause says whether the job as a whole is paused. A workflow that starts during the pause begins paused.
type jobPause struct {
	on   bool
	keys []uint64 // the idempotency keys of the requests that have begun or ended a pause, in order
}

// Fields implements wire.Message.
func (p *jobPause) Fields(c *wire.Coder) {
	c.Bool(1, &p.on)
	c.Uint64s(2, &p.keys)
}

// isChangedBy reports whether a request begins or ends the pause. A request that names a workflow does neither.
func (p *jobPause) isChangedBy(in *protocol.Change) bool {
	return in.Workflow == "" && p.on != (in.Action == load.Pause)
}

// applyChange applies a request, if it begins or ends the pause.
func (p *jobPause) applyChange(in *protocol.Change) {
	if p.isChangedBy(in) {
		p.on, p.keys = !p.on, append(p.keys, in.Key)
	}
}

// changesLaterWorkflows reports whether a request pauses or resumes workflows that have not started.
func (j *Job) changesLaterWorkflows(in *protocol.Change) bool {
	return in.Action != load.SetRate && j.pause.isChangedBy(in) &&
		slices.ContainsFunc(j.workflows, func(w workflow) bool { return !w.isOpened() && w.phase != phaseDecided })
}

// inheritPause pauses a workflow that is about to start, if the job is paused.
func (j *Job) inheritPause(w *workflow) {
	if !j.pause.on || w.phase == phaseDecided {
		return
	}
	c := protocol.WorkflowChange{
		Workflow: w.spec.Name, Change: load.Change{Action: load.Pause}, Key: j.pause.keys[len(j.pause.keys)-1],
	}
	j.changes = append(slices.Clip(j.changes), c) // copy, because snapshots of the job still use the previous slice
	j.applyChangesToPlans()
	j.config.Note(fact.PlanChanged{Job: j.id, Workflow: c.Workflow, Change: c.Change})
}
