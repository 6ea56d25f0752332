package manager

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
)

// planChanges returns the changes of the plan of a share, a workflow's part in this datacenter. Any task may call it.
func (s *share) planChanges() []load.Change {
	if changes := s.changes.Load(); changes != nil {
		return *changes
	}
	return nil
}

// applyPlanChanges stores the changes of a share's plan and sends them to the share's workers, unless they are known
// already.
func (m *Manager) applyPlanChanges(s *share, changes []load.Change) {
	if len(changes) <= len(s.planChanges()) {
		return
	}
	// Publish returns its argument, and declares that other tasks may read it, so it must not change any more.
	s.changes.Store(core.Publish(m.env, &changes))
	for _, a := range s.attempts {
		m.sendPlan(a)
	}
}

// stopShare has the workers stop the load of a share that the gate has given up.
func (m *Manager) stopShare(s *share) {
	if !s.givenUp.Swap(true) {
		for _, a := range s.attempts {
			m.sendPlan(a)
		}
	}
}

// sendPlan sends the newest plan by repeating the request to run an attempt. An attempt that is still starting gets the
// plan later, after its worker has responded. An attempt whose worker is not registered gets it when the worker
// registers.
func (m *Manager) sendPlan(a *attempt) {
	if a.state == stateRunning && m.workerOf(a) != nil && !a.share.job.ended() {
		m.run(a, runRequested)
	}
}

// edition returns the version of the job format that a worker must understand to run the share.
func (s *share) edition() uint32 {
	workflow := s.workflow
	workflow.Plan.Changes = s.planChanges()
	edition, _ := workflow.Needs()
	return edition
}
