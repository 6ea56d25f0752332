package manager

import (
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// place chooses workers for a workflow of a job. j is nil if the manager does not know the job yet. edition is the
// version of the job format that a worker must understand. It returns nil if there is no room.
//
// Core allocation isolates jobs from each other, but the workflows of one job may share cores, since they must run at
// the same time. A single-core workflow gets a free core or, if there is none, shares its job's cores. It gives its
// core up if a later workflow of the job needs dedicated cores.
func (m *Manager) place(j *job, w *protocol.WorkflowSpec, edition uint32) []protocol.Shard {
	shards := m.members.allocate(w.Cores, edition, (*member).free)
	switch {
	case shards != nil || j == nil:
		return shards
	case w.OwnCores() > 0:
		return m.members.allocate(w.Cores, edition, func(x *member) uint32 { return x.free() + yielded(j, x) })
	}
	var best *member
	for a := range j.allAttempts() {
		x := m.workerOf(a)
		if a.holdsCores && x != nil && x.canRun(edition) && (best == nil || x.hasMoreRoom(best)) {
			best = x
		}
	}
	if best == nil {
		return nil
	}
	return []protocol.Shard{{Worker: best.name, Incarnation: best.incarnation}}
}

// yields reports whether an attempt gives up its core for another workflow of its job.
func (a *attempt) yields() bool {
	return a.holdsCores && a.shard.Cores > 0 && a.share.workflow.OwnCores() == 0
}

// yielded returns how many cores on a worker the other workflows of a job can give up.
func yielded(j *job, x *member) (cores uint32) {
	for a := range j.allAttempts() {
		if a.yields() && a.assignedTo(x) {
			cores += a.shard.Cores
		}
	}
	return cores
}

// freeCoresFor frees cores for new shards of a job: other attempts of that job give up their own cores, and share cores
// from now on.
func (m *Manager) freeCoresFor(j *job, shards []protocol.Shard) {
	for _, shard := range shards {
		x := m.members.find(shard.Worker)
		for a := range j.allAttempts() {
			if x.free() < shard.Cores && a.yields() && a.assignedTo(x) {
				m.release(a)
				m.hold(a, 0)
			}
		}
	}
}

// inherit gives a worker's free cores to the job's attempts on it that only share cores. Otherwise another job would
// get the cores on which these attempts run.
func (m *Manager) inherit(j *job, x *member) {
	for a := range j.allAttempts() {
		if a.holdsCores && a.shard.Cores == 0 && a.assignedTo(x) && x.free() > 0 {
			m.release(a)
			m.hold(a, 1)
		}
	}
}

// inheritAdopted gives free cores to attempts that this manager has adopted (taken over) from an earlier manager. Such
// an attempt may have shared the cores of another attempt that has ended since, so that its job no longer holds any
// cores on the worker.
func (m *Manager) inheritAdopted() {
	for _, j := range m.jobs {
		for a := range j.attempts() {
			if a.origin == adopted && a.holdsCores && a.shard.Cores == 0 && !j.hasCoresBeside(a) {
				if x := m.workerOf(a); x != nil {
					m.inherit(j, x)
				}
			}
		}
	}
}

// hasCoresBeside reports whether a job has cores of its own on the worker that runs the given attempt.
func (j *job) hasCoresBeside(a *attempt) bool {
	for other := range j.allAttempts() {
		if other.holdsCores && other.shard.Cores > 0 && other.shard.Worker == a.shard.Worker {
			return true
		}
	}
	return false
}

// planShards gives each shard its part of the plan, in proportion to its cores. A shard that shares cores gets the
// whole plan.
func planShards(w protocol.WorkflowSpec, shards []protocol.Shard) error {
	weights := make([]uint32, len(shards))
	for i, shard := range shards {
		weights[i] = max(shard.Cores, 1)
	}
	plans, err := w.Plan.Split(weights)
	if err != nil {
		return err
	}
	for i := range shards {
		shards[i].Plan = plans[i]
	}
	return nil
}

// allocateCores creates an attempt and allocates its shard's cores. A shard with 0 cores shares cores that are in use.
func (m *Manager) allocateCores(s *share, shard protocol.Shard, number uint32, from origin) *attempt {
	a := &attempt{share: s, shard: shard, origin: from, stream: m.streamOf(s, shard.Shard, number)}
	a.rules = m.rules.ofAttempt(a)
	if from == allocatedHere {
		m.env.Note(fact.Assigned{Stream: a.stream, Worker: shard.Worker})
	}
	m.hold(a, shard.Cores)
	m.publish() // stores the new core counts for the task that reports to the gate
	return a
}

// hold allocates cores to an attempt on its worker. With 0 cores, the attempt shares cores that are in use.
func (m *Manager) hold(a *attempt, cores uint32) {
	a.shard.Cores, a.holdsCores = cores, true
	a.cores.Store(cores)
	workerCores := uint32(0) // unknown for a worker that has not registered again yet
	if x := m.workerOf(a); x != nil {
		workerCores = x.cores
		x.held += cores
		if cores == 0 {
			x.sharing++
		}
	}
	if cores > 0 {
		m.env.Note(fact.Allocated{
			Worker: a.shard.Worker, Incarnation: a.shard.Incarnation, Job: a.stream.Job, Workflow: a.stream.Workflow,
			Shard: a.shard.Shard, Cores: cores, Of: workerCores, Adopted: a.origin != allocatedHere,
		})
	}
}

// freeCores returns an attempt's cores to its worker, once.
func (m *Manager) freeCores(a *attempt) {
	if !a.holdsCores {
		return
	}
	m.release(a)
	if x := m.workerOf(a); x != nil {
		m.inherit(a.share.job, x)
	}
	m.publish()
}

func (m *Manager) release(a *attempt) {
	a.holdsCores = false
	if x := m.workerOf(a); x != nil {
		x.held -= a.shard.Cores
		if a.shard.Cores == 0 {
			x.sharing--
		}
	}
	if a.shard.Cores > 0 {
		m.env.Note(fact.Freed{
			Worker: a.shard.Worker, Incarnation: a.shard.Incarnation, Job: a.stream.Job,
			Workflow: a.stream.Workflow, Shard: a.shard.Shard, Cores: a.shard.Cores,
		})
	}
}

// workerOf returns the worker of an attempt, or nil if it is not registered.
func (m *Manager) workerOf(a *attempt) *member {
	if a.workerIndex >= len(m.members) || m.members[a.workerIndex].name != a.shard.Worker {
		a.workerIndex, _ = m.members.search(a.shard.Worker)
	}
	if a.workerIndex < len(m.members) && a.assignedTo(m.members[a.workerIndex]) {
		return m.members[a.workerIndex]
	}
	return nil
}

func (m *Manager) streamOf(s *share, shard, attempt uint32) stats.Stream {
	return stats.Stream{
		Job: s.job.id, Datacenter: m.config.Datacenter, Workflow: s.workflow.Name, Shard: shard,
		Attempt: attempt,
	}
}
