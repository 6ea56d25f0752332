package load

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Engine runs load. It is an interface because Scripted simulates load in virtual time, while package load/http sends
// it with net/http. One engine can run any number of assignments at once.
type Engine interface {
	// Run executes one attempt of a shard and returns when nothing of it is in flight any more and every
	// sample is recorded; the recorder is not called afterwards. It returns
	//
	//	nil           every arrival of the plan was released or counted as not started
	//	a *FieldError the assignment cannot be run; nothing was sent
	//	a.Gate's      a.Gate refused: no request was released after that
	//	ctx's cause   ctx ended: no request was released after that
	//	other         the engine failed; what was recorded until then counts
	//
	// When the run is stopped by a.Gate or ctx, requests in flight get a.Drain to finish; requests that still have no
	// response then are recorded as Interrupted. The plan's arrivals beyond the recorded position were not released.
	// Run records nothing for them, because the caller knows the reason.
	Run(ctx context.Context, env core.Env, a Assignment, to Recorder) error
}

// Bounds of an assignment.
const (
	DefaultMaxInFlight = 1_000
	MaxInFlight        = 100_000
	MaxDrain           = time.Minute
)

// Assignment is the load that one worker runs for a workflow. The worker's part of the workflow is called a shard, and
// each run of a shard an attempt.
type Assignment struct {
	Stream stats.Stream // identifies the attempt in logs, and to a Tap, which observes what an engine really sends
	Plan   Plan         // the shard's part of the workflow's plan
	Target Target
	// Start is when the attempt starts, on this node's monotonic clock; it corresponds to the instant From of the
	// plan. Arrivals that have become due since are released at once, and their lag is recorded.
	Start core.Instant
	// MaxInFlight bounds the requests that are sent and outstanding; an arrival that would exceed it is not started,
	// and never waits. 0 is DefaultMaxInFlight; at most MaxInFlight.
	MaxInFlight int
	// Drain is how long a stopped attempt waits for responses, at most MaxDrain. 0: it does not wait.
	Drain time.Duration
	// Gate decides whether load may still be sent; it is unrelated to a cluster's gate. It is called before each burst,
	// in the same step that releases the burst, and an error stops the attempt. It is called by one task at a time and
	// must not wait. An engine that sleeps until its next arrival does not call it: to make an attempt end in time,
	// rather than only send nothing, end its context. A nil Gate never refuses.
	Gate func() error
	// From is the elapsed time of the plan at Start. Arrivals that were due before it do not belong to this
	// attempt. 0 in a first attempt.
	From time.Duration
	// Provided is called once for each name in Target.Provide for which a response has a value. It may be called
	// from any number of goroutines and must not wait. nil: values are not extracted.
	Provided func(Value)
	// Changes returns all changes of the Plan so far. The assignment's Pacer (open plan) or Crowd (closed plan) calls
	// it, under the same rules as Gate. next is the position in the Plan from which the engine follows the changes.
	// nil: the plan stays as it is.
	Changes func(next uint64) []Change
	// Ahead is how many arrivals earlier attempts may have sent beyond the Plan, because they had not yet learned of a
	// change that lowered the rate. This attempt adds Ahead to its arrival numbers, so that no number is used twice.
	Ahead uint64
	// Started is called when a user of a closed plan starts an iteration. It is called like Gate, and may be nil.
	Started func(user uint32)
}

// Pacer returns a pacer at the first arrival that belongs to this attempt.
func (a Assignment) Pacer() *Pacer {
	p := NewPacer(a.Plan, a.Start.Add(-a.From))
	p.Skip(a.Plan.Before(a.From))
	p.of = &a // the assignment whose Changes the pacer follows
	return p
}

// Validate returns a *FieldError that names the first field out of bounds.
func (a Assignment) Validate() error {
	if err := a.Plan.Validate(); err != nil {
		return err
	}
	if err := a.Target.Validate(); err != nil {
		return err
	}
	if a.MaxInFlight < 0 || a.MaxInFlight > MaxInFlight {
		return invalid("max_in_flight", a.MaxInFlight, "0 (1000) to 100000")
	}
	if a.Drain < 0 || a.Drain > MaxDrain {
		return invalid("drain", a.Drain, "0 to 1m")
	}
	if a.From < 0 || a.From > MaxDuration {
		return invalid("from", a.From, "0 to 720h")
	}
	return nil
}

// InFlight returns MaxInFlight or its default. In a closed plan, it is the number of users.
func (a Assignment) InFlight() int {
	if a.Plan.Closed {
		return int(a.Plan.Users())
	}
	if a.MaxInFlight == 0 {
		return DefaultMaxInFlight
	}
	return a.MaxInFlight
}

// MayRelease returns nil while requests may be released: ctx has not ended and a.Gate does not refuse. An engine calls
// it in the step in which it releases a burst.
func (a Assignment) MayRelease(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if a.Gate == nil {
		return nil
	}
	return a.Gate()
}
