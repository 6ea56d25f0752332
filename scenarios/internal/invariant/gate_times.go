package invariant

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// gateTimes checks the relative times in the messages of one gate process, such as the time left until a deadline,
// against the facts that the gate has recorded.
//
// A deadline is checked only against an upper bound, which catches a stale deadline. There is no lower bound, because a
// gate that was suspended moves the deadline to an earlier time. Jobs that the gate has restored from its ledger are
// not checked, because it corrects their times by what managers report.
type gateTimes struct {
	node       *sim.Node
	finerSteps bool          // time may pass between building a message and sending it
	clock      core.Instant  // the gate's clock at its latest message
	readAt     time.Duration // the virtual time of that message
	jobs       orderedMap[string, jobAtGate]
	calls      orderedMap[uint64, attemptCall] // by the ID of the RPC

	datacenters map[string]string // by worker, because an adoption does not name its datacenter
}

// jobAtGate is what follows from the facts of a job. The countdown to the job's deadline runs only while the load of a
// workflow runs.
type jobAtGate struct {
	accepted  bool          // by this gate, in this term
	left      time.Duration // the most time that was left when the countdown last started or stopped
	since     core.Instant  // the latest time at which the countdown can have started
	running   int           // workflows that have opened an attempt, and have no result yet
	workflows orderedMap[string, workflowAtGate]
	plans     orderedMap[stats.Stream, interval] // when the plan of each opened attempt began
}

type workflowAtGate struct {
	state    protocol.WorkflowState // dispatched, running, or completed for any end
	duration time.Duration          // of its plan; 0 until it is dispatched
	delayed  time.Duration          // sim.Node.Delayed of the gate when the workflow got its turn
	queued   bool                   // its next dispatch may have been built while the countdown was stopped
}

// attemptCall is a manager's request to close an attempt, or to open its successor.
type attemptCall struct {
	stream   stats.Stream
	opens    bool // the request opens a successor
	received core.Instant
	answered bool // only the first response is checked: a scenario may send a copy later
}

// stepOf returns the interval, on the gate's clock, in which the step that has recorded a fact began. It allows for
// clock drift, and for the delays of the gate's tasks.
func (g *gateTimes) stepOf(o check.Observation) interval {
	passed := o.At - g.readAt
	latest := g.clock.Add(withClockDrift(passed))
	return interval{latest.Add(-2*(withClockDrift(passed)-passed) - withClockDrift(g.node.Delayed())), latest}
}

func (g *gateTimes) observe(o check.Observation) {
	switch f := o.Event.(type) {
	case fact.TermBegan:
		g.jobs = orderedMap[string, jobAtGate]{}
	case fact.Restored:
		*g.jobs.get(f.Job) = jobAtGate{}
	case fact.Forgotten:
		*g.jobs.get(f.Job) = jobAtGate{}
	case fact.Planned:
		j := g.jobs.get(f.Job)
		j.accepted, j.left = true, j.left+f.Deadline
	case fact.Extended:
		g.jobs.get(f.Job).left += f.By
	case fact.WorkflowMoved:
		if f.To == protocol.WorkflowDispatched {
			w := g.jobs.get(f.Job).workflows.get(f.Workflow)
			w.state, w.delayed = f.To, g.node.Delayed()
		}
	case fact.Opened:
		g.datacenters[f.Worker] = f.Stream.Datacenter
		g.jobs.get(f.Stream.Job).open(f, g.stepOf(o))
	case fact.Aggregated:
		g.jobs.get(f.Job).decide(f.Workflow, g.stepOf(o))
	}
}

func (j *jobAtGate) open(f fact.Opened, step interval) {
	*j.plans.get(f.Stream) = interval{step.earliest.Add(-f.From), step.latest.Add(-f.From)}
	w := j.workflows.get(f.Stream.Workflow)
	if w.state != protocol.WorkflowDispatched {
		return
	}
	w.state = protocol.WorkflowRunning
	j.running++
	if j.running == 1 {
		j.since = step.latest
		for _, other := range j.workflows.order {
			other.queued = other.state == protocol.WorkflowDispatched
		}
	}
}

// decide records that a workflow has its result, and stops the countdown if no other workflow runs.
func (j *jobAtGate) decide(workflow string, step interval) {
	w := j.workflows.get(workflow)
	if w.state == protocol.WorkflowRunning {
		j.running--
		if j.running == 0 {
			j.left -= max(step.earliest.Sub(j.since), 0)
		}
	}
	w.state = protocol.WorkflowCompleted
}

// leftAt returns an upper bound of the time until the deadline.
func (j *jobAtGate) leftAt(now core.Instant) time.Duration {
	if j.running == 0 {
		return j.left
	}
	return j.left - now.Sub(j.since)
}

// receive records the first arrival of a request whose response will contain a relative time.
func (g *gateTimes) receive(f *frame, now core.Instant) {
	call := attemptCall{received: now}
	switch string(f.method) {
	case protocol.MethodStreamClose:
		call.stream = bodyOf[protocol.CloseStream](f).Stream
	case protocol.MethodNextAttempt:
		call.stream, call.opens = bodyOf[protocol.NextAttempt](f).Stream, true
	default:
		return
	}
	if g.calls.find(f.id) == nil {
		*g.calls.get(f.id) = call
	}
}

func (g *gateTimes) checkRequest(f *frame, now core.Instant) error {
	switch string(f.method) {
	case protocol.MethodDispatch:
		return g.checkDispatch(bodyOf[protocol.Dispatch](f), now)
	case protocol.MethodExtend:
		out := bodyOf[protocol.Extend](f)
		return g.checkDeadline(out.Job, out.Left, now)
	case protocol.MethodAdopt:
		out := bodyOf[protocol.Adopt](f)
		err := g.checkDeadline(out.Job, out.Deadline, now)
		for stream, a := range adoptedAttempts(&out) {
			stream.Datacenter = g.datacenters[a.Attempt.Worker]
			if stream.Attempt > 1 {
				err = cmp.Or(err, g.checkElapsed(stream, a.Elapsed, now))
			}
			err = cmp.Or(err, g.checkRemainder(stream, a.Left, now))
		}
		return err
	}
	return nil
}

// checkDispatch checks the times in the request that starts a workflow. The gate sends that request after the ledger
// has stored that it is the workflow's turn, so the check allows for all delays of the gate's tasks since that turn.
func (g *gateTimes) checkDispatch(out protocol.Dispatch, now core.Instant) error {
	if out.Manager == 0 {
		return fmt.Errorf("the clock of job %s is read for no known manager, as %+v", out.Job, out.Clock)
	}
	w := g.jobs.get(out.Job).workflows.get(out.Workflow.Name)
	queued := w.queued
	w.duration, w.queued = out.Workflow.Plan.Duration, false
	if queued {
		return nil
	}
	return g.checkDeadline(out.Job, out.Deadline, now.Add(-withClockDrift(g.node.Delayed()-w.delayed)))
}

func (g *gateTimes) checkReply(f *frame, now core.Instant) error {
	call := g.calls.find(f.id)
	if call == nil || call.answered {
		return nil
	}
	call.answered = true
	if !call.opens { // The gate does not subtract the wait for its ledger, so the time counts from the request.
		return g.checkRemainder(call.stream, bodyOf[protocol.StreamClosed](f).Left, call.received)
	}
	out, next := bodyOf[protocol.NextOpened](f), call.stream
	next.Attempt = out.Attempt
	return g.checkElapsed(next, out.Elapsed, now)
}

// maxSendDelay returns the maximum time between computing the times in a message and sending it.
func (g *gateTimes) maxSendDelay() time.Duration {
	if g.finerSteps {
		return withClockDrift(g.node.Delayed())
	}
	return 0
}

func (g *gateTimes) checkDeadline(job string, left time.Duration, now core.Instant) error {
	j := g.jobs.get(job)
	if most := j.leftAt(now.Add(-g.maxSendDelay())); j.accepted && left > most {
		return fmt.Errorf("job %s has %v until its deadline, expected at most %v", job, left, most)
	}
	return nil
}

// checkElapsed checks what a message says about the time since an attempt's plan began.
func (g *gateTimes) checkElapsed(stream stats.Stream, elapsed time.Duration, now core.Instant) error {
	j := g.jobs.get(stream.Job)
	if began := j.plans.find(stream); j.accepted && began != nil {
		return interval{began.earliest, began.latest.Add(g.maxSendDelay())}.checkElapsed(stream, elapsed, now)
	}
	return nil
}

// checkRemainder checks what a message says about the time until the end of a closed attempt's plan. There is only an
// upper bound, because less is left if the worker was ahead of its plan.
func (g *gateTimes) checkRemainder(stream stats.Stream, left time.Duration, now core.Instant) error {
	j := g.jobs.get(stream.Job)
	began, duration := j.plans.find(stream), j.workflows.get(stream.Workflow).duration
	if !j.accepted || began == nil || duration == 0 {
		return nil
	}
	if most := max(duration-now.Sub(began.latest)+g.maxSendDelay(), 0); left > most {
		return fmt.Errorf("%v is left of the plan of %v, expected at most %v", left, stream, most)
	}
	return nil
}
