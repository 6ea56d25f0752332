package manager

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/internal/registration"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// rules checks the invariants and obligations of a manager in simulated runs. In production it is a nil pointer.
//
// A member is a registered worker. m.expected has the jobs that the gate has named but not yet sent, and a job is
// partial while the gate is still sending its shares. m.synced reports whether the manager knows all jobs.
type rules struct {
	*duty.Rules
	m     *Manager
	calls *duty.Calls

	alive    []core.Address     // the processes that have responded to a ping, until they are admitted
	hello    protocol.GateHello // the response to the latest registration as the leader
	admitted map[string]uint64  // by name: the incarnation of the worker that registered last
}

func newRules(m *Manager) *rules {
	r := &rules{Rules: duty.NewRules(m.ctx, m.env, m.wake), m: m, admitted: map[string]uint64{}}
	if r.Rules == nil {
		return nil
	}
	r.calls = duty.NewCalls(m.env, r.calling, r.returned, r.responding)
	r.calls.Check(m.ctx, m.env, m.wake, r.beliefs)
	m.node.Observe(r.calls)
	r.BeforeSleep(r.checkStanding)
	r.BeforeSleep(r.checkMembers)
	r.BeforeSleep(r.checkRelay)
	r.BeforeSleep(r.checkJobs)
	return r
}

// beliefs lists what the manager's state assumes about the gate and its workers. The run fails if the messages that
// were really sent and received do not support an assumption: see duty.Evidence.
func (r *rules) beliefs() {
	m, e := r.m, &r.calls.Evidence
	e.BelievesUpTo(&e.Leader, duty.Acknowledged, m.gateAnsweredAt.Load())
	e.Believes(&e.Leader, duty.ToldOfShutdown, m.shutdownAnnounced)
	for _, x := range m.members {
		worker := e.Peer(x.incarnation)
		e.BelievesUpTo(worker, duty.Heard, int64(max(x.receivedAt, x.answeredAt)))
		e.Believes(worker, duty.Leaving, x.leaving)
	}
	for _, j := range m.jobs {
		e.Believes(e.Job(j.id), duty.Cancelled, j.cancelled && !r.calls.HasOrderFor(j.id))
		for _, s := range j.shares {
			share := e.Share(j.id, s.workflow.Name)
			e.Believes(share, duty.Opened, s.opened)
			e.Believes(share, duty.GivenUp, s.givenUp.Load())
			e.BelievesUpTo(share, duty.Changes, int64(len(s.planChanges())))
			e.BelievesUpTo(share, duty.HasResult, int64(s.result.taken))
			for _, a := range s.attempts {
				attempt := e.Attempt(a.stream)
				e.Believes(attempt, duty.Asked, a.state == stateRunning && m.workerOf(a) != nil)
				e.Believes(attempt, duty.Ended, a.state == stateFinished || a.state == stateConfirming)
				e.BelievesUpTo(attempt, duty.Window, a.newestWindow)
				e.Believes(attempt, duty.LastEntry, a.reported == lastEntry)
				e.Believes(attempt, duty.HasAllEntries, a.applied)
			}
		}
	}
	if len(m.jobs) == 0 && len(m.deliveries) == 0 {
		e.ForgetJobs()
	}
}

// checkStanding checks the manager's standing, which is its state towards the gate, and the copies of the manager's
// state that other tasks read.
func (r *rules) checkStanding() {
	m := r.m
	if m.standing.phase == standby && len(m.jobs)+len(m.members)+len(m.expected)+len(m.relay.reports) > 0 {
		r.Fail("a standby has no jobs, workers or reports",
			"it has the jobs %v, the workers %v and %d reports, and expects %v", m.jobs, m.members,
			len(m.relay.reports), m.expected)
	}
	if awaits := m.awaitsJobs.Load(); awaits != (len(m.expected) > 0) {
		r.Fail("the gate task knows whether adoptions are expected", "awaitsJobs is %v, but the expected jobs are %v",
			awaits, m.expected)
	}
	if lost := m.withoutGate.Load(); lost != m.standing.gateLost {
		r.Fail("calls to workers know whether the gate is lost", "withoutGate is %v, expected %v", lost, !lost)
	}
	if draining := m.draining.Load(); draining != m.leaving.Begun() {
		r.Fail("heartbeats announce a shutdown", "draining is %v, expected %v", draining, !draining)
	}
	if level := m.level.Load(); level != uint32(m.levelNow()) {
		r.Fail("heartbeats have the present level", "they have %v, expected %v", backpressure.Level(level),
			m.levelNow())
	}
}

func (r *rules) checkMembers() {
	m := r.m
	var held, allocated uint32
	for _, x := range m.members {
		held += x.held + x.sharing // the allocated cores, and the attempts without a core of their own
		if x.removed.Load() {
			r.Fail("calls to a member go on", "%v is a member, but is marked as removed", x)
		}
		r.AssertWakesBy(x.receivedAt.Add(m.config.giveUp()), "a timer gives up a silent worker", x.name)
		for _, s := range x.unverified { // streams that the worker runs, not yet checked against the jobs
			if j := m.job(s.Job); m.synced() || j != nil && j.ended() {
				r.Fail("reported load is checked as soon as possible", "%v of %v is unchecked; found %v, and %s", s, x,
					j, r.describeStanding())
			}
		}
	}
	for _, j := range m.jobs {
		for a := range j.allAttempts() {
			if a.holdsCores && m.workerOf(a) != nil {
				allocated += max(a.shard.Cores, 1)
			}
		}
	}
	if held != allocated {
		r.Fail("the cores in use belong to attempts", "the workers %v have %d cores in use, but attempts hold %d",
			m.members, held, allocated)
	}
	if cores, free := m.members.capacity(); m.cores.Load() != cores || m.free.Load() != free {
		r.Fail("heartbeats have the present cores", "they have %d of %d free, expected %d of %d", m.free.Load(),
			m.cores.Load(), free, cores)
	}
}

func (r *rules) checkRelay() {
	b, entries := &r.m.relay, 0
	for i := range b.reports {
		entries += len(b.reports[i].Entries)
	}
	if entries != b.entries {
		r.Fail("the relay buffer counts its entries", "it counts %d, expected %d", b.entries, entries)
	}
	if len(b.reports) > 0 && !b.sending {
		r.AssertWakesBy(b.dueAt, "a timer relays waiting reports", "the relay buffer")
	}
}

func (r *rules) checkJobs() {
	m := r.m
	for _, j := range m.jobs {
		if !j.partial && slices.Contains(m.expected, j.id) {
			r.Fail("a job that has arrived is not expected", "%v is among the expected jobs %v", j, m.expected)
		}
		if !j.ended() && (j.term != m.term || j.gateBoot != m.gateBoot) {
			r.Fail("an active job is of this term and gate", "%v has term %d and gate boot %d, expected %d and %d", j,
				j.term, j.gateBoot, m.term, m.gateBoot)
		}
		if !j.ended() && m.stops.orders.Load().Stops(j.id, j.owner.Load()) {
			r.Fail("a job ends when its cancellation is known", "%v has an order to stop", j)
		}
		if !j.ended() {
			r.AssertWakesBy(j.abandonedAt(m), "a timer ends a job that its gate has abandoned", j.id)
		}
		for _, s := range j.shares {
			isStated := func(e protocol.AttemptEnd, a *attempt) bool {
				return e.Attempt == a.stream.Attempt && e.State == a.end
			}
			if s.opened && s.allEnded() && !slices.EqualFunc(s.result.current.Attempts, s.attempts, isStated) {
				r.Fail("the result of a share says how its attempts have ended", "it states %+v, but the share has %v",
					s.result.current.Attempts, s.attempts)
			}
			for _, a := range s.attempts {
				a.rules.check()
			}
		}
	}
}

// jobEnded is called when a job ends here.
func (r *rules) jobEnded(j *job) {
	if r == nil {
		return
	}
	for a := range j.allAttempts() {
		if x := r.m.workerOf(a); x != nil && a.state.runs() {
			r.oweStop("stop/", j.id, x)
		}
	}
}

// oweStop adds the obligation to send worker x a Stop for a job. task is the prefix of the name of the task that must
// send it: "stop/", or "stray/" for stray load, which belongs to a job that no gate knows.
func (r *rules) oweStop(task, job string, x *member) {
	to, ofJob := x.address, duty.Where(func(in *protocol.Stop) bool { return in.Job == job })
	r.calls.Owe(r, duty.Owed{
		Name: "a worker is sent a stop for an ended job", Task: task + job + "/" + x.name,
		Is: func(c duty.Call) bool { return c.To == to && ofJob(c) }, Needless: x.removed.Load,
	})
}

// stopping is called when the manager decides to stop load for any reason.
func (r *rules) stopping(task, job string, x *member) {
	if r != nil {
		if task == "stray/" && !r.m.synced() {
			r.Fail("load is stray only when all jobs are known", "job %s is stopped on %v while %s", job, x,
				r.describeStanding())
		}
		r.oweStop(task, job, x)
	}
}

// onNewResult is called when a share has a new result.
func (r *rules) onNewResult(s *share) {
	if r == nil {
		return
	}
	count := s.result.current.Count
	r.calls.Owe(r, duty.Owed{
		Name: "the gate gets the newest result of a share", Task: "result/" + s.job.id + "/" + s.workflow.Name,
		Is: duty.Where(func(in *protocol.Result) bool {
			return in.Job == s.job.id && in.Workflow == s.workflow.Name && in.Count >= count
		}),
		Needless: s.job.forgotten, Awaited: func() bool { return s.result.sending },
	})
}

// deadlineTolerance is by how much two deadlines may differ and still count as the same.
const deadlineTolerance = 2 * time.Millisecond

// calling checks a call that the manager is about to make.
func (r *rules) calling(c duty.Call) {
	switch in := c.Request.(type) {
	case *protocol.CloseStream, *protocol.NextAttempt, *protocol.Result, *protocol.Refused:
		if gate := r.m.gates.Current(); c.To != gate {
			r.Fail("each retry goes to the present gate", "%T goes to %v, expected %v", in, c.To, gate)
		}
	case *protocol.Run:
		a := r.m.find(in.Stream)
		if a == nil || !a.state.runs() {
			r.Fail("a worker is asked to run only what may run", "%v is to run; found %v", in.Stream, a)
		}
		if a != nil && in.Deadline > 0 && a.share.job.ended() {
			r.Fail("an ended job gets no time to run", "%v of %v gets %v", a, a.share.job, in.Deadline)
		}
		if in.Deadline > 0 && in.GivenUp {
			r.Fail("a share that is given up gets no time to run", "%v gets %v", in.Stream, in.Deadline)
		}
		if in.Deadline > 0 && r.m.withoutGate.Load() {
			r.Fail("no load starts that the next heartbeat would stop", "%v gets %v to run, but the gate is lost",
				in.Stream, in.Deadline)
		}
	}
}

// returned records the responses to the manager's pings and to its registration with the gate.
func (r *rules) returned(c duty.Call) {
	if _, is := c.Request.(*registration.Ping); is && registration.IsAlive(c.Err) {
		r.alive = append(r.alive, c.To)
	}
	if _, is := c.Request.(*protocol.ManagerHello); is && c.Err == nil && !c.Reply.(*protocol.GateHello).Standby {
		r.hello = *c.Reply.(*protocol.GateHello)
	}
}

// responding checks that the manager's state matches the response that it is about to send, because the caller will not
// repeat the request.
func (r *rules) responding(request, reply wire.Message, err error) {
	m := r.m
	if err != nil {
		switch request.(type) {
		case *protocol.Open, *protocol.Extend, *protocol.Ended:
			if errors.Is(err, rpc.NotFound) && !m.synced() {
				r.Fail("a manager denies a job only when it knows all", "%T gets %q while %s", request, err,
					r.describeStanding())
			}
		}
		return
	}
	switch in := request.(type) {
	case *protocol.JobEnd:
		if j := m.job(in.Job); !m.standing.registered() || j == nil || !j.ended() {
			r.Fail("a confirmed end of a job is kept",
				"expected that job %s has ended at a leading manager; found %v, and %s", in.Job, j,
				r.describeStanding())
		}
	case *protocol.Adopt:
		r.adopted(m.job(in.Job), in)
	case *protocol.Open:
		r.oweOpen(m.job(in.Job), in)
	case *protocol.Extend:
		const name = "a confirmed deadline is kept"
		if j, until := m.job(in.Job), m.env.Now().Add(in.Left); j == nil {
			r.Fail(name, "expected job %s with the deadline %v; found no job", in.Job, until)
		} else if j.endsAt() < until {
			r.Fail(name, "%v has the deadline %v, expected at least %v", j, j.endsAt(), until)
		}
	case *protocol.Ended:
		if a := m.find(in.Stream); a == nil || a.state.mayRun() {
			r.Fail("a confirmed end of an attempt is kept", "expected that %v is over; found %v", in.Stream, a)
		}
	case *protocol.WorkerHeartbeat:
		r.checkReply(reply.(*protocol.ManagerReply))
		if !reply.(*protocol.ManagerReply).Unknown {
			r.checkShutdown(in.Worker, in.Leaving)
		}
	case *protocol.WorkerHello:
		if x := r.checkShutdown(in.Worker, in.Leaving); x != nil {
			r.registered(x, in)
		}
	}
}

// checkReply checks that the reply to a worker's heartbeat has all that restrains the worker.
func (r *rules) checkReply(reply *protocol.ManagerReply) {
	m := r.m
	if level := max(m.gauge.Level(), m.pressure.Level(), m.gateLevel); reply.Level != level {
		r.Fail("workers get the highest level of their manager and its gate", "they get %v, expected %v", reply.Level,
			level)
	}
	if orders := m.stops.orders.Load(); reply.Stops != orders {
		r.Fail("workers get the cancellations that their manager keeps", "they get %d, expected %d",
			len(reply.Stops.All()), len(orders.All()))
	}
}

// checkShutdown checks that a worker whose heartbeat or registration is acknowledged is a member, and is marked as
// leaving if it has announced its shutdown. It returns the member.
func (r *rules) checkShutdown(worker string, leaving bool) *member {
	x := r.m.members.find(worker)
	if x == nil || leaving && !x.leaving {
		r.Fail("a confirmed shutdown is kept", "expected worker %s, leaving: %v; found %v", worker, leaving, x)
	}
	return x
}

// adopted checks an adoption that is acknowledged.
func (r *rules) adopted(j *job, in *protocol.Adopt) {
	const isKept = "a confirmed adoption is kept"
	m := r.m
	if !m.standing.registered() {
		r.Fail(isKept, "job %s is adopted while %s", in.Job, r.describeStanding())
	}
	for i := range in.Shares {
		if name := in.Shares[i].Workflow.Name; j == nil || j.share(name) == nil {
			r.Fail(isKept, "expected a share of %s/%s; found %v without it", in.Job, name, j)
		}
	}
	if in.Manager != 0 && in.Manager != m.incarnation {
		r.Fail("a manager confirms only its own adoptions", "job %s is sent to incarnation %d, but this is %d",
			in.Job, in.Manager, m.incarnation)
	}
	if j != nil && j.partial && !j.ended() && !slices.Contains(m.expected, j.id) &&
		slices.Contains(r.hello.Adopt, j.id) {
		r.Fail("a job is expected until the last part of its adoption", "%v lacks parts, but %s",
			j, r.describeStanding())
	}
}

// shareAdopted checks that a new share has all that its adoption says.
func (r *rules) shareAdopted(s *share, given *protocol.AdoptedShare) {
	if r == nil {
		return
	}
	kept := protocol.AdoptedShare{
		Workflow: s.workflow, Split: s.split, Measure: s.measure, GivenUp: s.givenUp.Load(), Attempts: given.Attempts,
	}
	kept.Workflow.Plan.Changes = s.planChanges()
	if found := duty.Difference(given, &kept, nil); found != "" {
		r.Fail("an adopted share has all that its adoption says", "%s/%s differs: share%s", s.job.id, s.workflow.Name,
			found)
	}
}

// registered checks a registration that is acknowledged.
func (r *rules) registered(x *member, in *protocol.WorkerHello) {
	for _, s := range in.Streams {
		if r.ignores(x, s) {
			r.Fail("the load of a worker that registers is known, awaits its job or is stopped",
				"%v runs %v, and no task stops it; found %v", x, s, r.m.job(s.Job))
		}
	}
	before := r.m.findLost(in.Worker, r.admitted[in.Worker])
	if before != nil && before.displaced && !slices.Contains(r.alive, x.address) {
		r.Fail("a worker displaces another only after it has shown that it is alive",
			"%v at %v displaces incarnation %d, but only %v have responded to a ping", x, x.address, before.incarnation,
			r.alive)
	}
	r.admitted[in.Worker] = in.Incarnation
	r.alive = slices.DeleteFunc(r.alive, func(a core.Address) bool { return a == x.address })
	for _, j := range r.m.jobs {
		for a := range j.attempts() {
			if a.state == stateRunning && a.assignedTo(x) && !slices.Contains(in.Streams, a.stream) {
				r.Fail("a worker that registers without an attempt is asked how that has ended",
					"%v is not queried, but its worker registers with %v", a, in.Streams)
			}
		}
	}
}

// oweOpen adds the obligation to apply an Open request that the manager has acknowledged. That may wait until the
// request's share has been adopted.
func (r *rules) oweOpen(j *job, in *protocol.Open) {
	r.Owe(core.Obligation{
		Name: "a confirmed opening is applied to its share", Subject: in.Job,
		Done: func() bool {
			if j == nil {
				return false
			}
			s := j.share(in.Workflow)
			return j.forgotten() || s == nil && !j.partial ||
				s != nil && s.opened && len(s.planChanges()) >= len(in.Changes) && (s.givenUp.Load() || !in.GivenUp)
		},
		Served: func() bool { return j != nil && j.share(in.Workflow) == nil },
	})
}

// ignores reports whether the manager does nothing about a stream that a worker runs.
func (r *rules) ignores(x *member, s stats.Stream) bool {
	of := s.Job + "/" + x.name
	return !r.m.continues(s.Job) && !slices.Contains(x.unverified, s) && !r.Runs("stop/"+of) && !r.Runs("stray/"+of)
}

// describeStanding says whether the manager leads and knows all jobs.
func (r *rules) describeStanding() string {
	phases := [...]string{joining: "joining", standby: "a standby", leading: "leading", rejoining: "rejoining"}
	return fmt.Sprintf("the manager is %s and expects the jobs %v", phases[r.m.standing.phase], r.m.expected)
}

// String describes the job for the report of a broken rule.
func (j *job) String() string {
	if j == nil {
		return "no job"
	}
	states := [...]string{jobActive: "active", jobEnded: "ended", jobForgotten: "forgotten"}
	return fmt.Sprintf("job %s (%s)", j.id, states[j.state.Load()])
}

// String describes the worker for the report of a broken rule.
func (x *member) String() string {
	if x == nil {
		return "no worker"
	}
	return fmt.Sprintf("worker %s (incarnation %d, %d of %d cores in use, live: %v, leaving: %v)",
		x.name, x.incarnation, x.held+x.sharing, x.cores, x.health == live, x.leaving)
}
