package invariant

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// managerTimes checks the times that one process of a manager sends against the times that it has received. The exact
// values are unknown, because the manager reads its clock at some time after a message has arrived.
type managerTimes struct {
	node          *sim.Node
	mayDelaySends bool // time may pass between building a request and sending it
	// suspended is the total time for which the manager was suspended. A dispatch that this check could not decode may
	// have granted a deadline that is that much later.
	suspended  time.Duration
	jobs       orderedMap[string, jobAtManager]
	pending    []pendingRequest
	successors orderedMap[uint64, stats.Stream] // the closed attempt, by the ID of the call that asks for its successor
}

// jobAtManager is what a manager must know of a job's times, given the messages that it has received.
type jobAtManager struct {
	// deadline is the range in which the job's deadline must lie: from the latest extension that the manager has
	// confirmed, to the latest deadline that it was given.
	deadline  interval
	plans     orderedMap[planKey, knownPlan]
	preloaded bool // part of an adoption was sent ahead (preloaded) and cannot be decoded, so plans is incomplete
	told      toldOfJob
}

// planKey names the plan of one attempt. If attempt is 0, it names the plan of the whole workflow.
type planKey struct {
	workflow       string
	shard, attempt uint32
}

func planOf(s stats.Stream) planKey { return planKey{s.Workflow, s.Shard, s.Attempt} }

// knownPlan is the range of times at which a plan may have begun, computed from the gate's messages when they arrive.
type knownPlan struct {
	interval
	known bool
}

// toldOfJob has the times that a manager has sent to other nodes since it last learned of a job.
type toldOfJob struct {
	began orderedMap[planKey, core.Instant] // the beginning of an attempt's plan, by the first request to run it
	clock stats.Time                        // the greatest difference between the job's clock and the manager's
}

// pendingRequest is a request with a deadline, or a worker's heartbeat, to which the manager has not responded yet.
type pendingRequest struct {
	call    uint64
	job     string        // empty for a heartbeat
	at      core.Instant  // when the request arrived
	left    time.Duration // the time until the job's deadline, according to the request
	extends bool          // the request extends that deadline
}

// observe notices when a manager learns a job's times anew: it leads again, or has forgotten or adopted the job.
func (m *managerTimes) observe(o check.Observation) {
	switch f := o.Event.(type) {
	case fact.Leads:
		for _, j := range m.jobs.order {
			j.deadline.earliest, j.told = 0, toldOfJob{}
		}
	case fact.Forgotten:
		j := m.jobs.get(f.Job)
		j.deadline.earliest, j.told = 0, toldOfJob{}
	case fact.Adopted:
		m.jobs.get(f.Job).told = toldOfJob{}
	}
}

func (m *managerTimes) receive(f *frame, now core.Instant) {
	request := pendingRequest{call: f.id, at: now}
	switch string(f.method) {
	case protocol.MethodWorkerRegister, protocol.MethodWorkerHeartbeat:
	case protocol.MethodDispatch:
		in := bodyOf[protocol.Dispatch](f)
		request.job, request.left = in.Job, in.Deadline
	case protocol.MethodExtend:
		in := bodyOf[protocol.Extend](f)
		request.job, request.left, request.extends = in.Job, in.Left, true
	case protocol.MethodAdopt:
		in := bodyOf[protocol.Adopt](f)
		request.job, request.left = in.Job, in.Deadline
		j := m.jobs.get(in.Job)
		j.preloaded = j.preloaded || f.kind == preloadedFrame
		for stream, a := range adoptedAttempts(&in) {
			m.learnPlan(stream, now.Add(-a.Elapsed))
		}
	case protocol.MethodOpen:
		in := bodyOf[protocol.Open](f)
		m.learnPlan(stats.Stream{Job: in.Job, Workflow: in.Workflow}, now)
		return
	default:
		if closed := m.successors.find(f.id); closed != nil && f.kind == replyFrame {
			in, next := bodyOf[protocol.NextOpened](f), *closed
			next.Attempt = in.Attempt
			m.learnPlan(next, now.Add(-in.Elapsed))
		}
		return
	}
	m.pending = append(m.pending, request)
}

// learnPlan records when the plan of an attempt, and so of its workflow, has begun according to the gate.
func (m *managerTimes) learnPlan(stream stats.Stream, began core.Instant) {
	for _, key := range []planKey{planOf(stream), {workflow: stream.Workflow}} {
		p := m.jobs.get(stream.Job).plans.get(key)
		if !p.known {
			*p = knownPlan{interval{began, began}, true}
		}
		p.interval = interval{min(p.earliest, began), max(p.latest, began)}
	}
}

func (m *managerTimes) checkResponse(f *frame, now core.Instant) error {
	i := slices.IndexFunc(m.pending, func(r pendingRequest) bool { return r.call == f.id })
	if i < 0 {
		return nil
	}
	r := m.pending[i]
	m.pending = slices.Delete(m.pending, i, i+1)
	if r.job == "" {
		return m.checkClocks(bodyOf[replyTimes](f).times, now)
	}
	deadline := &m.jobs.get(r.job).deadline
	deadline.latest = max(deadline.latest, now.Add(r.left))
	if r.extends && f.kind == replyFrame {
		deadline.earliest = max(deadline.earliest, r.at.Add(r.left))
	}
	return nil
}

func (m *managerTimes) checkRequest(f *frame, now core.Instant) error {
	switch string(f.method) {
	case protocol.MethodRun:
		out := bodyOf[protocol.Run](f)
		return cmp.Or(m.checkDeadline(out.Stream.Job, out.Deadline, now), m.checkResumption(&out, now))
	case protocol.MethodAttemptExtend:
		out := bodyOf[protocol.Extend](f)
		return m.checkDeadline(out.Job, out.Left, now)
	case protocol.MethodStreamClose:
		out := bodyOf[protocol.CloseStream](f)
		return m.checkElapsedAtLeast(out.Stream, out.Elapsed, now)
	case protocol.MethodNextAttempt:
		out := bodyOf[protocol.NextAttempt](f)
		*m.successors.get(f.id) = out.Stream
		return m.checkElapsedAtLeast(out.Stream, out.Elapsed, now)
	}
	return nil
}

func (m *managerTimes) checkDeadline(job string, left time.Duration, now core.Instant) error {
	known := m.jobs.get(job).deadline
	for _, r := range m.pending {
		if r.job == job {
			known.latest = max(known.latest, now.Add(r.left))
		}
	}
	if m.mayDelaySends { // The deadline may also be extended between building a request and sending it.
		known = interval{0, known.latest.Add(m.node.Delayed())}
	}
	if sent := now.Add(left); left > 0 && (sent < known.earliest || sent > known.latest.Add(m.suspended)) {
		return fmt.Errorf("job %s has %v until its deadline, expected %v to %v", job, left,
			max(known.earliest.Sub(now), 0), known.latest.Sub(now))
	}
	return nil
}

// checkResumption checks where a successor is to continue its plan. A repeated request must name the same beginning.
func (m *managerTimes) checkResumption(out *protocol.Run, now core.Instant) error {
	j, key := m.jobs.get(out.Stream.Job), planOf(out.Stream)
	if key.attempt < 2 || j.preloaded || out.Elapsed == out.Plan.Duration {
		return nil
	}
	delayed := withClockDrift(m.node.Delayed())
	// The manager may prefer the beginning that it knows from the closed attempt, if that is earlier.
	began := interval{j.plans.get(planKey{workflow: key.workflow}).earliest, j.plans.get(key).latest.Add(delayed)}
	if first := j.told.began.find(key); first == nil {
		*j.told.began.get(key) = now.Add(-out.Elapsed)
	} else if !m.mayDelaySends {
		began = interval{*first, *first}
	}
	return began.checkElapsed(out.Stream, out.Elapsed, now)
}

// checkElapsedAtLeast checks a lower bound of the elapsed time of a plan, which stays true when a request is repeated.
func (m *managerTimes) checkElapsedAtLeast(stream stats.Stream, elapsed time.Duration, now core.Instant) error {
	j := m.jobs.get(stream.Job)
	if j.preloaded {
		return nil
	}
	return interval{j.plans.get(planKey{workflow: stream.Workflow}).earliest, now}.checkElapsed(stream, elapsed, now)
}

// checkClocks requires that the job clocks which a manager reports advance as fast as the manager's own clock. Only a
// reading that is not marked as measured may go back.
func (m *managerTimes) checkClocks(times []jobTime, now core.Instant) error {
	for _, t := range times {
		if !t.measured {
			continue
		}
		told, ahead := &m.jobs.get(t.job).told, t.earliest.Add(-time.Duration(now))
		if lag, most := told.clock.Sub(ahead), withClockDrift(m.node.Delayed()); lag > most {
			return fmt.Errorf("the clock of job %s is %v behind what it has said earlier, expected at most %v", t.job,
				lag, most)
		}
		told.clock = max(told.clock, ahead)
	}
	return nil
}

// jobTime is a reading of a job's clock, as in jobclock.JobTime.
type jobTime struct {
	job      string
	earliest stats.Time
	measured bool // the time does not depend on the wall clock of a gate that has taken the job over
}

// Fields implements wire.Message.
func (t *jobTime) Fields(c *wire.Coder) {
	c.String(1, &t.job)
	wire.Int(c, 2, &t.earliest)
	c.Bool(3, &t.measured)
}

// relayTimes decodes only the Times of a protocol.Relay, because its reports are large.
type relayTimes []jobTime

// Fields implements wire.Message.
func (r *relayTimes) Fields(c *wire.Coder) { wire.List(c, 6, (*[]jobTime)(r)) }

// replyTimes decodes only the Times of a protocol.ManagerReply.
type replyTimes struct{ times timeList }

// Fields implements wire.Message.
func (r *replyTimes) Fields(c *wire.Coder) { wire.Nested(c, 14, &r.times) }

type timeList []jobTime

// Fields implements wire.Message.
func (l *timeList) Fields(c *wire.Coder) { wire.List(c, 1, (*[]jobTime)(l)) }
