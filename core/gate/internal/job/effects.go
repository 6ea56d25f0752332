package job

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Effects are what the caller must do after a step, in which the job has handled one event. All effects are due at
// once, except for the Promise. Pushes are not effects: they are in the job's log, from which subscribers get them once
// they are stored.
type Effects struct {
	Promise
	Urgent     bool       // the state is to be stored now, not at the next interval
	Refusal    error      // the response to the event while the ledger cannot be written
	Starts     []*Start   // groups of workflows to add to the queue
	DropStarts bool       // remove all of the job's starts from the queue
	Stops      []Call     // calls that stop the job's load while the ledger cannot be written
	Wake       stats.Time // when the next Tick is due; set by a Tick
}

// Promise has the effects that must wait until the ledger has stored the job's state after the step.
type Promise struct {
	Answer Message // the reply to the event, if Err is nil
	Err    error
	// Unstored, if not nil, is the response to the event if the ledger keeps failing before the step is stored.
	Unstored error
	Calls    []Call
	// Ended tells the gate to free the job's memory and its targets, the services that it sends load to. If they were
	// freed before the end is stored, a restarted gate could find two jobs at one target.
	Ended bool
}

// Call is a series of requests to a datacenter's manager. Each request is retried until it gets a response, and only
// then is the next request sent.
type Call struct {
	Name       string // part of the name of the task that sends the requests
	Datacenter string
	Requests   []Message
	Adopter    uint64 // incarnation of the manager that adopts the job by these requests, or 0
}

// Message is a request or a response, which may be sent long after the step that has made it.
type Message struct {
	Method string // set only in a request
	Body   wire.Message
	Made   stats.Time // the time from which the durations in Body count; 0: they need no adjustment
}

// At returns the message with its durations adjusted for sending at now. If stopped is true, a protocol.Adopt or
// protocol.Open also says that the job has ended.
func (m Message) At(now stats.Time, stopped bool) wire.Message {
	if m.Made == 0 {
		return m.Body
	}
	passed := now.Sub(m.Made)
	switch body := m.Body.(type) {
	case *protocol.Dispatch:
		later := *body
		later.Deadline -= passed
		return &later
	case *protocol.Extend:
		return &protocol.Extend{Job: body.Job, Token: body.Token, Left: body.Left - passed}
	case *protocol.Open:
		open := *body
		open.Ended = stopped // after an outage, this request may be repeated sooner than the notice of the end
		return &open
	case *protocol.NextOpened:
		later := *body
		later.Elapsed += passed
		return &later
	case *protocol.Adopt:
		later := *body
		later.Deadline, later.Shares = body.Deadline-passed, slices.Clone(body.Shares)
		later.Ended = stopped // the manager may have forgotten an earlier notice of the job's end
		for i := range later.Shares {
			attempts := slices.Clone(later.Shares[i].Attempts)
			for k := range attempts {
				attempts[k].Left = max(0, attempts[k].Left-passed)
				if attempts[k].Attempt.Attempt > 1 {
					attempts[k].Elapsed += passed
				}
			}
			later.Shares[i].Attempts = attempts
		}
		return &later
	}
	return m.Body
}

// answer promises the response to the step's event: err, or else body.
func (j *Job) answer(body wire.Message, err error) {
	j.effects.Answer, j.effects.Err, j.effects.Urgent = Message{Body: body, Made: j.now.Time}, err, true
}

func (j *Job) callAfterCommit(c Call) {
	j.effects.Calls, j.effects.Urgent = append(j.effects.Calls, c), true
}

// push logs a push that no backpressure level withholds.
func (j *Job) push(push protocol.Push) {
	j.accounting.Push(push)
	j.effects.Urgent = true
}
