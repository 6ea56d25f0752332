package duty

import (
	"errors"
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// This file derives Evidence from the messages that a node sends and receives. Each message proves some claims, such as
// "this peer is leaving"; claimTexts says what each claim means. e.Leader has the claims about the node above this one:
// the gate of a manager, or the manager of a worker. The beliefs of the node's role (its gate, manager or worker) are
// checked against this evidence, so this file reads no state of the role.

// acceptedRun is an attempt that a worker has accepted.
type acceptedRun struct {
	claims *Claims
	job    string
	worker core.Address
	at     core.Instant
}

// caller returns the claims about the process that has sent a request, or nil if the request does not name it.
func (e *Evidence) caller(request wire.Message) *Claims {
	switch in := request.(type) {
	case *protocol.ManagerHello:
		return e.Peer(in.Boot)
	case *protocol.ManagerHeartbeat:
		return e.Peer(in.Boot)
	case *protocol.WorkerHello:
		return e.Peer(in.Incarnation)
	case *protocol.WorkerHeartbeat:
		return e.Peer(in.Incarnation)
	}
	return nil
}

// received records a request or a notification, before the role handles it.
func (e *Evidence) received(request wire.Message) {
	if c := e.caller(request); c != nil {
		c.calls = append(c.calls, request)
	}
	switch in := request.(type) {
	case *protocol.Relay:
		e.Peer(in.Boot).Raise(Heard, int64(e.clock.Now()))
	case *protocol.ManagerHeartbeat:
		e.Peer(in.Boot).prove(Leaving, in.Leaving)
	case *protocol.WorkerHello:
		e.Peer(in.Incarnation).prove(Leaving, in.Leaving)
		e.receivedOrders(in.Stops)
	case *protocol.WorkerHeartbeat:
		e.Peer(in.Incarnation).prove(Leaving, in.Leaving)
	case *protocol.Ended:
		e.Attempt(in.Stream).prove(Ended, true)
		e.Peer(in.Incarnation).prove(Leaving, in.State == protocol.EndLeft)
	case *stops.Request:
		e.receivedOrders(in.Orders)
	case *stops.List:
		e.receivedOrders(in)
	case *protocol.Stop:
		e.Job(in.Job).prove(Stopped, true)
	case *protocol.Run:
		e.Attempt(in.Stream).prove(GivenUp, in.GivenUp)
	case *protocol.JobEnd:
		e.Job(in.Job).prove(Cancelled, in.State == protocol.JobCancelled)
	case *protocol.Open:
		e.Share(in.Job, in.Workflow).prove(Opened, true)
		e.Share(in.Job, in.Workflow).prove(GivenUp, in.GivenUp)
		e.Share(in.Job, in.Workflow).Raise(Changes, int64(len(in.Changes)))
	case *protocol.Dispatch:
		e.Share(in.Job, in.Workflow.Name).Raise(Changes, int64(len(in.Workflow.Plan.Changes)))
	case *protocol.Adopt:
		e.receivedAdoption(in)
	case *protocol.Report:
		for i := range in.Entries {
			entry := &in.Entries[i]
			e.Attempt(entry.Stream).Raise(Window, entry.K) // K is the index of the entry's window.
			e.Attempt(entry.Stream).prove(LastEntry, entry.Final)
		}
	case *protocol.Marks:
		for i := range in.Marks {
			e.receivedMark(&in.Marks[i])
		}
	}
}

func (e *Evidence) receivedOrders(l *stops.List) {
	for _, o := range l.All() {
		if !e.HasOrderFor(o.Job) {
			e.ordered = append(e.ordered, o.Job)
		}
	}
}

// HasOrderFor reports whether any message has carried an order to stop a job. An order may come long before its job.
func (e *Evidence) HasOrderFor(job string) bool { return slices.Contains(e.ordered, job) }

func (e *Evidence) receivedAdoption(in *protocol.Adopt) {
	for i := range in.Shares {
		s := &in.Shares[i]
		share := e.Share(in.Job, s.Workflow.Name)
		share.prove(Opened, len(s.Attempts) > 0)
		share.prove(GivenUp, s.GivenUp)
		share.Raise(Changes, int64(len(s.Workflow.Plan.Changes)))
		stream := stats.Stream{Job: in.Job, Workflow: s.Workflow.Name}
		for _, a := range s.Attempts {
			stream.Shard, stream.Attempt = a.Attempt.Shard, a.Attempt.Attempt
			e.Attempt(stream).prove(HasAllEntries, a.Final)
		}
	}
}

func (e *Evidence) receivedMark(m *protocol.Mark) {
	c := e.Attempt(m.Stream)
	c.Raise(HasEntry, int64(m.Durable))
	c.prove(HasAllEntries, m.Ended)
	c.prove(Closed, m.Closed)
	if m.Want > 0 { // The gate asks for entries to be sent again.
		c.activity++
	}
}

// responded records the role's response to a request. A relative deadline in the request is counted from now, the
// latest time at which the role can have read it.
func (e *Evidence) responded(request wire.Message, err error) {
	now := e.clock.Now()
	if c := e.caller(request); c != nil {
		c.calls = slices.DeleteFunc(c.calls, func(other wire.Message) bool { return other == request })
		c.Raise(Heard, int64(now))
	}
	switch in := request.(type) {
	case *protocol.Run:
		e.Job(in.Stream.Job).Raise(Deadline, int64(now.Add(in.Deadline)))
		if err == nil {
			e.Attempt(in.Stream).Raise(Changes, int64(len(in.Plan.Changes)))
		}
	case *protocol.Extend:
		e.Job(in.Job).Raise(Deadline, int64(now.Add(in.Left)))
	}
}

// notified records a notification that the role has sent.
func (e *Evidence) notified(m wire.Message, err error) {
	if report, is := m.(*protocol.Report); is {
		for i := range report.Entries {
			c := e.Attempt(report.Entries[i].Stream)
			c.activity++
			if !errors.Is(err, core.ErrDefinite) { // after a definite error, the entry's number is reused
				c.Raise(Sent, int64(report.Entries[i].N)) // N is the number of the entry.
			}
		}
	}
}

// returned records the result of an RPC that the role has made.
func (e *Evidence) returned(c Call) {
	// A heartbeat counts as announcing the shutdown even without a response: an unreachable gate must not delay a
	// shutdown.
	if in, is := c.Request.(*protocol.ManagerHeartbeat); is {
		e.Leader.prove(ToldOfShutdown, in.Leaving)
	}
	if !c.Answered() {
		return
	}
	switch reply := c.Reply.(type) {
	case *stops.Reply:
		e.receivedOrders(reply.Unstored)
	case *protocol.GateHello:
		e.receivedOrders(reply.Stops)
	case *protocol.ManagerReply:
		e.receivedOrders(reply.Stops)
	}
	switch in := c.Request.(type) {
	case *protocol.ManagerHello, *protocol.ManagerHeartbeat:
		if c.Err == nil && !c.Reply.(*protocol.GateHello).Standby {
			e.Leader.Raise(Acknowledged, int64(c.Sent))
		}
	case *protocol.WorkerHello:
		e.managerResponded(c, in.Leaving)
	case *protocol.WorkerHeartbeat:
		e.managerResponded(c, in.Leaving)
	case *protocol.Result:
		e.Share(in.Job, in.Workflow).Raise(HasResult, int64(in.Count))
	case *protocol.CloseStream:
		e.Attempt(in.Stream).prove(HasAllEntries, true)
	case *protocol.NextAttempt:
		if plan := c.Reply.(*protocol.NextOpened).Plan; plan != nil {
			e.Share(in.Stream.Job, in.Stream.Workflow).Raise(Changes, int64(len(plan.Changes)))
		}
	case *protocol.Run:
		e.runReturned(c, in)
	case *protocol.Extend:
		for _, run := range e.accepted { // An extension that reaches a worker before an attempt does not apply to it.
			if run.job == in.Job && run.worker == c.To && run.at <= c.Sent {
				run.claims.Raise(HasDeadline, int64(c.Sent.Add(in.Left)))
			}
		}
	}
}

// managerResponded records a manager's response to a worker, unless that manager has been replaced.
func (e *Evidence) managerResponded(c Call, isLeaving bool) {
	reply := c.Reply.(*protocol.ManagerReply)
	if c.Err != nil || reply.Unknown || reply.GateBoot == e.gateBoot && reply.Term < e.term {
		return
	}
	e.gateBoot, e.term = reply.GateBoot, reply.Term
	e.Leader.Raise(Acknowledged, int64(c.Sent))
	e.Leader.prove(Dismissed, isLeaving && !reply.Assigned) // Assigned: the worker still has allocated cores.
	if reply.NoGate {
		e.Leader.Raise(WithoutGate, int64(c.Sent))
	}
}

func (e *Evidence) runReturned(c Call, in *protocol.Run) {
	claims, how := e.Attempt(in.Stream), c.Reply.(*protocol.Running)
	if c.Err == nil && !claims.Has(Accepted) {
		e.accepted = append(e.accepted, acceptedRun{claims, in.Stream.Job, c.To, e.clock.Now()})
	}
	claims.prove(Asked, true)
	claims.prove(Accepted, c.Err == nil)
	claims.Raise(HasDeadline, int64(c.Sent.Add(in.Deadline)))
	claims.Raise(HasChanges, int64(len(in.Plan.Changes)))
	claims.prove(GivenUp, in.GivenUp)
	claims.prove(Ended, how.Ended)
	e.Peer(in.Incarnation).prove(Leaving, how.Ended && how.State == protocol.EndLeft)
}
