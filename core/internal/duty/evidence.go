package duty

import (
	"context"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Claim is a statement about a peer or a job that the messages of a node can prove. Its value only grows: it is a
// number, an instant, or 1 for true.
type Claim uint8

// These are the claims. claimTexts says what each claim means, and traffic.go says which messages prove it.
const (
	// About the node's leader: the gate of a manager, the manager of a worker, or the ledger of a gate.
	Acknowledged Claim = iota
	WithoutGate
	ToldOfShutdown
	Dismissed
	Leased

	// About a process that has registered.
	Heard
	Leaving

	// About a job, a share or an attempt.
	Stopped
	Cancelled
	Opened
	GivenUp
	Changes
	Deadline
	HasResult
	Asked
	Accepted
	HasDeadline
	HasChanges
	Ended
	Window
	LastEntry
	Sent
	HasEntry
	HasAllEntries
	Closed

	claimCount
)

var claimTexts = [claimCount]string{
	Acknowledged:   "the leader has acknowledged a call that was sent at this time",
	WithoutGate:    "the manager has had no gate for a call that was sent at this time",
	ToldOfShutdown: "the gate has been sent the shutdown",
	Dismissed:      "the manager needs nothing more of a worker that leaves",
	Leased:         "the ledger has granted the lease until this time",
	Heard:          "a peer has called at this time",
	Leaving:        "a peer is leaving",
	Stopped:        "a job is to be stopped",
	Cancelled:      "a job is cancelled",
	Opened:         "the gate has opened a share",
	GivenUp:        "the gate has given up a share",
	Changes:        "a plan has this many changes",
	Deadline:       "a job has this deadline",
	HasResult:      "the gate has this result of a share",
	Asked:          "a worker has responded to the request to run its attempt",
	Accepted:       "a worker has accepted its attempt",
	HasDeadline:    "a worker has this deadline",
	HasChanges:     "a worker has this many changes of its plan",
	Ended:          "an attempt has ended on its worker",
	Window:         "an attempt has reported this window",
	LastEntry:      "an attempt has reported its last entry",
	Sent:           "this entry has been sent",
	HasEntry:       "the gate has stored this entry",
	HasAllEntries:  "the gate has all entries of an attempt, or wants no more",
	Closed:         "the gate has closed an attempt",
}

// Claims is what the traffic has shown about one subject: a process, a job, a share or an attempt.
type Claims struct {
	values   [claimCount]int64
	calls    []wire.Message // the subject's requests that wait for the node's response
	activity int            // see Activity
	isUsed   bool           // a message or a belief has named the peer since the last sweep

	stream stats.Stream // the subject, unless that is a process
	next   *Claims      // a lookup cache: the claims that were looked up right after these, the last time
}

// Value returns the highest value that a message has shown, or 0.
func (c *Claims) Value(claim Claim) int64 { return c.values[claim] }

// Has reports whether a message has shown a claim.
func (c *Claims) Has(claim Claim) bool { return c.values[claim] != 0 }

// Activity returns a number that grows with each message that sends or requests entries, or raises a claim.
func (c *Claims) Activity() int { return c.activity }

// Raise records that the traffic has shown a value.
func (c *Claims) Raise(claim Claim, value int64) {
	if value > c.values[claim] {
		c.values[claim] = value
		c.activity++
	}
}

func (c *Claims) prove(claim Claim, isTrue bool) {
	if isTrue {
		c.Raise(claim, 1)
	}
}

// Evidence is what a node has really sent and received. The node's role (its gate, manager or worker) lists its
// beliefs, which are the claims that its own state takes for true, and no belief may exceed the evidence. The evidence
// is kept apart from the role's state, because a check that read that state would miss a bug in it.
type Evidence struct {
	ordered []string // the jobs for which a message has carried an order to stop (stops.Order)

	Leader Claims

	rules    *Rules // the rules that check the beliefs
	clock    core.Clock
	peers    map[uint64]*Claims
	streams  map[stats.Stream]*Claims
	latest   *Claims       // the result of the last lookup in streams
	accepted []acceptedRun // the attempts that the worker has accepted
	sweepAt  core.Instant

	gateBoot, term uint64 // these identify the manager that has acknowledged a call last
}

// Peer returns the claims about a process, by its incarnation or boot id.
func (e *Evidence) Peer(id uint64) *Claims {
	c := claimsOf(&e.peers, id)
	c.isUsed = true
	return c
}

// Job returns the claims about a job.
func (e *Evidence) Job(job string) *Claims { return e.Share(job, "") }

// Share returns the claims about a workflow in the node's datacenter.
func (e *Evidence) Share(job, workflow string) *Claims {
	return e.Attempt(stats.Stream{Job: job, Workflow: workflow})
}

// Attempt returns the claims about an attempt.
func (e *Evidence) Attempt(stream stats.Stream) *Claims {
	stream.Datacenter = "" // The message by which a manager adopts a job does not name the datacenter.
	// A role lists its beliefs in the same order after each step, so most lookups need not hash the stream.
	before := e.latest
	if before != nil && before.next != nil && before.next.stream == stream {
		e.latest = before.next
		return e.latest
	}
	e.latest = claimsOf(&e.streams, stream)
	e.latest.stream = stream
	if before != nil {
		before.next = e.latest
	}
	return e.latest
}

func claimsOf[K comparable](all *map[K]*Claims, key K) *Claims {
	c := (*all)[key]
	if c == nil {
		if *all == nil {
			*all = map[K]*Claims{}
		}
		c = new(Claims)
		(*all)[key] = c
	}
	return c
}

// ForgetJobs drops the claims about jobs, shares and attempts. Call it when the role has no jobs.
func (e *Evidence) ForgetJobs() { e.streams, e.latest, e.accepted = nil, nil, nil }

// sweep drops the claims about processes that no message and no belief has named for a minute or two.
func (e *Evidence) sweep(now core.Instant) {
	if now < e.sweepAt {
		return
	}
	e.sweepAt = now.Add(time.Minute)
	for id, c := range e.peers { //simvet:allow the order has no effect
		if !c.isUsed && len(c.calls) == 0 {
			delete(e.peers, id)
		}
		c.isUsed = false
	}
}

// Check calls a function that lists the beliefs of a role: whenever the role's task begins to wait on wake, or after
// each step if wake is nil. It also calls the function after the step in which ctx ends, because a role may shut down
// on a wrong belief.
func (e *Evidence) Check(ctx context.Context, env core.Env, wake core.Signal, beliefs func()) {
	list := func() {
		beliefs()
		e.sweep(env.Now())
	}
	lasting, end := context.WithCancel(context.Background()) //simvet:allow only the simulator reads its Err
	e.rules = NewRules(lasting, env, wake)
	if wake != nil {
		e.rules.BeforeSleep(list)
	}
	e.rules.AfterStep(func() {
		if wake == nil || ctx.Err() != nil {
			list()
		}
		if ctx.Err() != nil {
			end()
		}
	})
}

const unshown = "no message shows that "

// Believes fails the run if the role believes a claim that no message has shown.
func (e *Evidence) Believes(of *Claims, claim Claim, believes bool) {
	if believes && !of.Has(claim) {
		e.rules.Fail(unshown+claimTexts[claim], "the node believes that of %s", e.subjectOf(of))
	}
}

// BelievesUpTo fails the run if the role believes a higher value than any message has shown.
func (e *Evidence) BelievesUpTo(of *Claims, claim Claim, value int64) {
	if claim == Heard && len(of.calls) > 0 { // The role may take note of a call at any time until it responds.
		of.Raise(Heard, int64(e.clock.Now()))
	}
	shown := of.values[claim]
	if value <= shown {
		return
	}
	const format = "%s: the node believes %v, but messages show at most %v"
	switch claim {
	case Acknowledged, WithoutGate, Leased, Heard, Deadline, HasDeadline:
		e.rules.Fail(unshown+claimTexts[claim], format, e.subjectOf(of), core.Instant(value), core.Instant(shown))
	default:
		e.rules.Fail(unshown+claimTexts[claim], format, e.subjectOf(of), value, shown)
	}
}

// subjectOf describes the process, job or attempt that the claims are about.
func (e *Evidence) subjectOf(claims *Claims) string {
	if claims == &e.Leader {
		return "its leader"
	}
	for id, c := range e.peers { //simvet:allow only one matches
		if c == claims {
			return fmt.Sprintf("the process with incarnation or boot %d", id)
		}
	}
	for s, c := range e.streams { //simvet:allow only one matches
		switch {
		case c != claims:
		case s.Workflow == "":
			return "job " + s.Job
		case s.Attempt == 0:
			return "share " + s.Job + "/" + s.Workflow
		default:
			return fmt.Sprintf("attempt %d of shard %d of %s/%s", s.Attempt, s.Shard, s.Job, s.Workflow)
		}
	}
	return "an attempt that it has forgotten"
}
