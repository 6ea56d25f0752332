package manager

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
)

// adopt takes over a job from an earlier manager of the datacenter. It does nothing for a job that is already fully
// known. A job may be known only in part, for example if the message about its end arrived before the adoption.
func (m *Manager) adopt(_ core.Address, in *protocol.Adopt, r rpc.Responder) {
	m.commands.Answer(r, func() {
		j := m.job(in.Job)
		switch {
		case !m.standing.registered():
			// An unregistered manager has no incarnation to number its results with, and would drop the job when its
			// term begins.
			r.Fail(m.errNotSynced())
			return
		case j != nil && in.Token < j.token:
			r.Fail(m.refuseStaleToken(j, in.Token))
			return
		}
		if err := m.checkReceiver(in.GateBoot, in.Manager); err != nil {
			r.Fail(err)
			return
		}
		// Keep nothing of a job that has no load here. The job may wait in the gate's queue beyond the deadline in this
		// request, and the manager would then end it.
		if j == nil && (len(in.Shares) > 0 || in.Ended) || j != nil && j.partial {
			if err := validAdopt(in); err != nil {
				r.Fail(err)
				return
			}
			m.adoptJob(j, in)
		} else if j == nil && slices.Contains(m.expected, in.Job) {
			m.idleJobs = append(m.idleJobs, in.Job)
		}
		if !in.More { // More: further shares of the job follow in another request
			m.adoptionArrived(in.Job)
		}
		r.Reply(&protocol.Taken{})
	})
}

// validAdopt refuses a request whose shards and attempts are not in shard order, because they are looked up by
// index.
func validAdopt(in *protocol.Adopt) error {
	if in.Job == "" {
		return rpc.Errorf(rpc.Invalid, "adopt without a job")
	}
	for _, s := range in.Shares {
		shards := len(s.Split.Shards)
		for i, shard := range s.Split.Shards {
			if shard.Shard != uint32(i) {
				return rpc.Errorf(rpc.Invalid, "adopt %s/%s: shard %d at %d", in.Job, s.Workflow.Name,
					shard.Shard, i)
			}
		}
		if len(s.Attempts) != 0 && len(s.Attempts) != shards {
			return rpc.Errorf(rpc.Invalid, "adopt %s/%s: %d attempts of %d shards", in.Job, s.Workflow.Name,
				len(s.Attempts), shards)
		}
		for i, a := range s.Attempts {
			if a.Attempt.Shard != uint32(i) || a.Attempt.Attempt == 0 {
				return rpc.Errorf(rpc.Invalid, "adopt %s/%s: attempt %d of shard %d at %d", in.Job,
					s.Workflow.Name, a.Attempt.Attempt, a.Attempt.Shard, i)
			}
		}
	}
	return nil
}

// adoptJob takes over a job. If j is not nil, the job was already taken over in part, and adoptJob adds further shares.
func (m *Manager) adoptJob(j *job, in *protocol.Adopt) {
	if j == nil {
		j = &job{id: in.Job, token: in.Token, term: m.term}
		m.jobs = append(m.jobs, j)
	}
	j.gateBoot = in.GateBoot
	if len(j.shares) == 0 {
		j.windows = in.Windows
	}
	m.setTiming(j, in.Clock, in.WarmUp)
	j.owner.Store(in.Owner)
	m.endIfCancelled(j)
	if in.Ended {
		m.end(j) // end the job first, so that its attempts are not resumed below
	}
	m.extendJob(j, in.Deadline)
	// A gate that has restored the job from its ledger may know the job's elapsed time only from the wall clock. The
	// deadline may then only seem to have passed, and the gate needs time to find that out.
	if !in.Clock.Measured {
		m.extendJob(j, 0)
	}
	j.partial = in.More
	attempts := 0
	for _, given := range in.Shares {
		if j.share(given.Workflow.Name) != nil {
			continue // the request was repeated
		}
		s := &share{
			job: j, workflow: given.Workflow, split: given.Split, opened: len(given.Attempts) > 0,
			measure: given.Measure,
		}
		s.givenUp.Store(given.GivenUp)
		j.shares = append(j.shares, s)
		m.applyPlanChanges(s, given.Workflow.Plan.Changes)
		m.rules.shareAdopted(s, &given)
		for i, shard := range given.Split.Shards {
			if s.opened {
				s.attempts = append(s.attempts, m.adoptAttempt(s, shard, given.Attempts[i]))
			} else {
				s.attempts = append(s.attempts, m.allocateCores(s, shard, 1, adopted))
			}
		}
		attempts += len(given.Attempts)
		for _, a := range s.attempts {
			if a.state.mayRun() {
				m.awaited = append(m.awaited, a)
			}
			if a.state == stateRunning && m.workerOf(a) != nil {
				m.run(a, runRequested)
			}
		}
		m.updateResult(s)
	}
	if j.ended() {
		m.stopAttempts(j) // the gate needs to learn how the attempts ended
	}
	for _, open := range j.earlyOpens { // requests to start a share's load that arrived before its adoption
		m.openShare(j, open)
	}
	if !j.partial {
		j.earlyOpens = nil
	}
	m.env.Note(fact.Adopted{Job: j.id, Attempts: attempts, Ended: j.ended()})
	m.env.Log().Info("job adopted", "job", j.id, "attempts", attempts)
}

// adoptAttempt returns a shard's current attempt as the gate knows it: closed and awaiting a successor, or possibly
// still running. Even if the gate has the attempt's last entry, only the worker knows whether the attempt completed,
// and which values it provided.
func (m *Manager) adoptAttempt(s *share, shard protocol.Shard, given protocol.AdoptedAttempt) *attempt {
	shard.Worker, shard.Incarnation = given.Attempt.Worker, given.Attempt.Incarnation
	shard.Plan.Done = given.Done
	if given.Cores > 0 || given.Attempt.Attempt > 1 { // A successor may have 0 cores: it shares cores in use.
		shard.Cores = given.Cores
	}
	a := &attempt{share: s, shard: shard, origin: adopted, stream: m.streamOf(s, shard.Shard, given.Attempt.Attempt)}
	a.cores.Store(shard.Cores)
	a.rules = m.rules.ofAttempt(a)
	switch {
	case given.Closed: // The attempt was closed before its final entry.
		a.beganAt = m.env.Now().Add(-given.Elapsed)
		a.state, a.end, a.reason = stateClosing, protocol.EndLost, "an earlier manager gave it up"
		if given.Next {
			a.stoppedAt = m.stoppedBy(a)
			m.awaitSuccessor(a, given.Left)
		} else {
			a.apply(attemptEnds)
		}
		return a
	case given.Final: // The gate has applied the attempt's final entry.
		a.origin, a.applied = adoptedEnded, true
	default:
		a = m.allocateCores(s, shard, given.Attempt.Attempt, adopted)
	}
	a.state = stateRunning
	a.beganAt, a.ahead = m.env.Now().Add(-given.Elapsed), given.Ahead
	return a
}

// resume asks a worker that registers for the state of its attempts, other than the streams in except. The worker does
// not start an attempt whose job has ended.
func (m *Manager) resume(x *member, except []stats.Stream) {
	for _, j := range m.jobs {
		for a := range j.attempts() {
			if a.state == stateRunning && a.assignedTo(x) && !slices.Contains(except, a.stream) {
				m.run(a, runRequested)
			}
		}
	}
}

// giveUpAwaited gives up adopted attempts whose worker has not registered within the longest time a worker may go
// without an acknowledged heartbeat. That worker got its last response before this manager became the leader, so it has
// stopped by now. It may still have reported the end of its attempt, which needs no registration.
func (m *Manager) giveUpAwaited(now core.Instant) {
	if m.untilGiveUpAwaited(now) > 0 {
		return
	}
	for _, a := range m.awaited {
		if m.workerOf(a) == nil && !a.share.job.forgotten() {
			m.loseWorker(a, "its worker never came back")
		}
	}
	m.awaited = nil
}

func (m *Manager) untilGiveUpAwaited(now core.Instant) time.Duration {
	switch {
	case len(m.awaited) == 0:
		return core.Forever
	case m.config.WorkersEnded: // the earlier manager's workers have ended with its process
		return 0
	}
	return m.leadsSince.Add(m.config.giveUp()).Sub(now)
}
