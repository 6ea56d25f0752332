package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// withholdCores keeps the workers of the first datacenter from booting, if the real job that the run reproduces (the
// incident) has waited for cores. r.dequeue later starts them.
func (r *incidentRun) withholdCores() {
	if !r.script.Has(incident.QueuedForCores) {
		return
	}
	r.stage.World.After(0, "no cores", func() {
		healed := r.beginFault("") // tells the invariants that a fault begins
		for _, worker := range r.workersOf(0) {
			r.stage.World.Node(worker).Crash()
		}
		r.dequeue = func() {
			for _, worker := range r.workersOf(0) {
				r.stage.World.Node(worker).Restart()
			}
			healed()
		}
	})
}

// submitBlocker makes the incident's job wait in the queue, if the real job has waited for other jobs. It submits a job
// with the same target, which runs until it is cancelled.
func (r *incidentRun) submitBlocker(env core.Env, blocked *protocol.JobSpec) {
	if !r.script.Has(incident.Queued) {
		return
	}
	spec := r.stage.job("blocker", uint64(r.stage.Shape.Datacenters), blocked.QueueWait+10*time.Second)
	spec.Workflows[0].Cores, spec.Windows = 1, blocked.Windows
	spec.ShareTarget, blocked.ShareTarget = false, false
	r.blocker = r.stage.mustSubmit(env, r.client, spec).Job()
	r.attempts = nil // the blocker may have begun before its id was known
	r.dequeue = func() {
		r.stage.Host.Workload(topo.Client(0), "dequeue", func(env core.Env) {
			// The checks judge the response.
			_, _ = r.stage.audit.Cancel(env, r.client, r.blocker, "the next job is to begin")
		})
	}
}
