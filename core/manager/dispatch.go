package manager

import (
	"cmp"
	"errors"
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// dispatch handles the gate's request to run a share. It allocates the cores, divides the share into shards, and
// replies with that division, the split. A repeated request gets the same split.
func (m *Manager) dispatch(_ core.Address, in *protocol.Dispatch, r rpc.Responder) {
	m.commands.Answer(r, func() {
		split, err := m.split(in)
		if !m.holdDispatch(in, r, err) {
			m.answerDispatch(r, split, err)
		}
	})
}

func (m *Manager) answerDispatch(r rpc.Responder, split *protocol.Split, refusal error) {
	if refusal != nil {
		m.counters.dispatchesRefused.Add(1)
		r.Fail(refusal)
		return
	}
	r.Reply(split)
}

// split returns the split of a share, and creates the share if this is its first request.
func (m *Manager) split(in *protocol.Dispatch) (*protocol.Split, error) {
	j := m.job(in.Job)
	switch {
	case in.Job == "" || in.Workflow.Cores == 0 || in.Workflow.Cores > maxCores:
		return nil, rpc.Errorf(rpc.Invalid, "dispatch of %q with %d cores", in.Job, in.Workflow.Cores)
	case in.Owner == nil: // the gate's release is too old: all supported releases set Owner
		return nil, rpc.Errorf(rpc.Invalid, "%v", protocol.Unsupported("the gate"))
	case j != nil && in.Token < j.token: // the gate's fencing token is stale
		return nil, m.refuseStaleToken(j, in.Token)
	case j != nil && j.cancelled, m.stops.orders.Load().Stops(in.Job, in.Owner):
		return &protocol.Split{Cancelled: true}, nil
	case j != nil && j.ended():
		return nil, rpc.Errorf(rpc.Conflict, "job %s has ended here", j.id)
	}
	if j != nil {
		if s := j.share(in.Workflow.Name); s != nil {
			return &s.split, nil
		}
	}
	if err := m.unready(); err != nil {
		return nil, err
	}
	// Refuse a request that names another incarnation of the manager. The gate then calls again with this incarnation.
	if m.checkReceiver(in.GateBoot, in.Manager) != nil {
		return nil, rpc.Errorf(rpc.Busy, "job %s: another manager of %s was meant", in.Job, m.config.Datacenter)
	}
	if j == nil && m.roundTrips.IsVague(in.Clock, m.env.Now()) {
		return nil, rpc.Errorf(rpc.Busy, "job %s: the job's time is uncertain after a late heartbeat", in.Job)
	}
	// An attempt that was adopted from an earlier manager may have shared the cores of another attempt. If that other
	// attempt has ended, give the adopted attempt cores of its own before any go to this request.
	m.inheritAdopted()
	// edition is the version of the job format that the workflow needs, and key is the setting that needs it.
	edition, key := in.Workflow.Needs()
	shards := m.place(j, &in.Workflow, edition)
	for m.findUnreachable(shards) {
		shards = m.place(j, &in.Workflow, edition)
	}
	if shards == nil {
		if old := m.members.tooOld(in.Workflow.Cores, edition); old != nil {
			return nil, rpc.Errorf(rpc.Invalid, "worker %s has an earlier version of windtunnel, which would ignore "+
				"%s of workflow %s: upgrade the worker", old.name, key, in.Workflow.Name)
		}
		_, free := m.members.capacity()
		return nil, rpc.Errorf(rpc.Busy, "%d free cores are needed, it has %d", in.Workflow.Cores, free)
	}
	if err := planShards(in.Workflow, shards); err != nil {
		return nil, rpc.Errorf(rpc.Invalid, "job %s: %v", in.Job, err)
	}
	// A large target, with its request definitions and data file, is sent to the workers ahead of the start.
	if err := m.deliver(in, shards); err != nil {
		return nil, err
	}
	if j == nil {
		j = &job{id: in.Job, token: in.Token, term: m.term, gateBoot: in.GateBoot, windows: in.Windows}
		j.extend(m.env.Now().Add(in.Deadline))
		m.jobs = append(m.jobs, j)
	}
	j.owner.Store(in.Owner)
	m.setTiming(j, in.Clock, in.WarmUp)
	m.freeCoresFor(j, shards)
	s := &share{
		job: j, workflow: in.Workflow, split: protocol.Split{Shards: shards, Silence: m.config.silence()},
	}
	for _, shard := range shards {
		s.attempts = append(s.attempts, m.allocateCores(s, shard, 1, allocatedHere))
	}
	j.shares = append(j.shares, s)
	return &s.split, nil
}

// findUnreachable marks the workers of shards whose connection has broken, and reports whether there are any. A process
// that has crashed counts as live until its heartbeats are missed, but its connection ends at once. A single worker is
// not checked, because the job can only wait for it.
func (m *Manager) findUnreachable(shards []protocol.Shard) (found bool) {
	if len(m.members) == 1 {
		return false
	}
	for _, shard := range shards {
		x := m.members.find(shard.Worker)
		err := rpc.Notify(m.ctx, m.node, x.address, core.High, protocol.MethodWorkerMarks,
			&protocol.Marks{Level: m.levelNow()})
		if errors.Is(err, core.ErrUnreachable) {
			x.unreachable, found = true, true
		}
	}
	if found {
		m.publish() // makes the new core counts visible to the task that reports to the gate
	}
	return found
}

// open handles the gate's message that it has opened the streams of some attempts, so that they may run. It runs them,
// and applies any changes of their plan.
func (m *Manager) open(_ core.Address, in *protocol.Open, r rpc.Responder) {
	m.commands.Answer(r, func() {
		j, err := m.jobFor(in.Job, in.Token)
		if err != nil {
			r.Fail(err)
			return
		}
		// A job is partial while the gate is still sending the shares that an earlier manager had.
		if j.share(in.Workflow) == nil && j.partial {
			j.storeOpenRequest(in)
		}
		m.openShare(j, in)
		r.Reply(&protocol.Taken{})
	})
}

// openShare applies the gate's request to its share, if that is known.
func (m *Manager) openShare(j *job, in *protocol.Open) {
	s := j.share(in.Workflow)
	if s != nil {
		m.applyPlanChanges(s, in.Changes)
	}
	if s != nil && in.GivenUp {
		m.stopShare(s)
	}
	if s != nil && !s.opened {
		if in.Ended {
			m.end(j)
		}
		s.opened = true // also when the job has ended: the gate waits until its streams are closed
		s.measure = in.Measure
		m.runAll(s, in.Attempts)
	}
}

// runAll runs the attempts of a share that are in opened, and asks the gate to close the attempts that have already
// ended.
func (m *Manager) runAll(s *share, opened []protocol.Attempt) {
	for _, a := range s.attempts {
		a.beganAt = m.env.Now()
		if a.state == stateEnded { // its worker was lost, or its job ended, before the gate opened it
			if a.origin == allocatedHere {
				a.neverRan()
			}
			m.requestClose(a, cmp.Or(a.reason, "its job had ended"))
			continue
		}
		a.apply(gateOpens)
		isOpen := slices.ContainsFunc(opened, func(o protocol.Attempt) bool {
			return o.Shard == a.stream.Shard && o.Attempt == a.stream.Attempt && o.Worker == a.shard.Worker
		})
		switch {
		case !isOpen:
		case a.origin == adopted && m.workerOf(a) == nil:
			a.apply(workerAwaited) // wait for its worker to register with this manager
		default:
			m.run(a, runRequested)
		}
	}
}
