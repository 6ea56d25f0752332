package load

import (
	"context"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
)

// ScriptedConfig configures a Scripted engine.
type ScriptedConfig struct {
	Script Script
	// Step is how often a run wakes; it then executes, in one step, everything that has become due. 1 ms to 1 s; 0:
	// 50 ms. Samples are exact, but are recorded up to one Step after their End.
	Step time.Duration
	// Tap observes what is executed, in the same step. It may be nil.
	Tap Tap
}

// Tap observes what a scripted engine executes, independently of what the system reports. Each method is called in
// the step in which the event happens, before the recorder.
type Tap interface {
	// Released: n > 0 requests were sent to the target at now.
	Released(s stats.Stream, n int, now core.Instant)
	// NotStarted: n > 0 arrivals found too many requests in flight.
	NotStarted(s stats.Stream, n int)
	// Executed: a released request ended, or a request was not sent (its outcome) and never released.
	Executed(s stats.Stream, sample Sample)
}

// NumberTap is a Tap that also sees the number of each arrival in an open model, where arrivals follow a rate.
type NumberTap interface {
	Tap
	// Taken: the arrival with this Pacer.Number has become due, and is about to be counted as released or as not
	// started.
	Taken(s stats.Stream, number uint64)
}

// Scripted is the engine for simulations: it simulates requests against a Script in virtual time, in batches rather
// than with a timer for each. All randomness comes from the node's Rand.
type Scripted struct{ config ScriptedConfig }

// NewScripted returns an engine, or a *FieldError for an invalid config.
func NewScripted(config ScriptedConfig) (*Scripted, error) {
	if config.Step == 0 {
		config.Step = 50 * time.Millisecond
	}
	if config.Step < time.Millisecond || config.Step > time.Second {
		return nil, invalid("step", config.Step, "0 (50ms), or 1ms to 1s")
	}
	if err := config.Script.validate(); err != nil {
		return nil, err
	}
	return &Scripted{config: config}, nil
}

// Run implements Engine.
func (e *Scripted) Run(ctx context.Context, env core.Env, a Assignment, to Recorder) error {
	if err := a.Validate(); err != nil {
		return err
	}
	r := &play{
		ScriptedConfig: e.config, env: env, a: a, to: to,
		pacer: a.Pacer(), began: a.Start.Add(-a.From), wakesAt: -1 << 63,
	}
	if a.Plan.Closed {
		return r.runUsers(ctx)
	}
	for {
		now := env.Now()
		if err := r.mayContinue(ctx); err != nil {
			r.drain(now)
			return r.result(err)
		}
		r.release(now)
		r.recordEnded(now)
		next, ok := r.next()
		if !ok {
			return nil
		}
		wait := max(r.Step, next.Sub(now))
		r.wakesAt = now.Add(wait)
		_ = env.Sleep(ctx, wait) // the loop checks whether the context has ended
	}
}

// play is one run of a scripted engine.
type play struct {
	ScriptedConfig
	env      core.Env
	a        Assignment
	to       Recorder
	pacer    *Pacer
	began    core.Instant // the plan's instant 0
	inFlight inFlightHeap
	provided bool         // the values of Target.Provide were reported
	taken    uint64       // the number of arrivals that have become due so far
	wakesAt  core.Instant // when the task planned to wake; arrivals due later were delayed by the node
}

// mayContinue returns why the run must stop, or nil. Once every arrival is released (sent, or counted as not started),
// it does not ask Assignment.MayRelease.
func (r *play) mayContinue(ctx context.Context) error {
	switch {
	case r.mustFail():
		return ErrBroken
	case r.pacer.Finished():
		return context.Cause(ctx)
	}
	return r.a.MayRelease(ctx)
}

// release releases the arrivals that are due. Arrivals that became due during a planned sleep count as sent at their
// planned instants: that delay comes from this engine's batching, and a real generator would not have it. Arrivals that
// became due while the task was late, because the node was paused or slow, are sent now.
func (r *play) release(now core.Instant) {
	for range r.pacer.Due(now) {
		if r.mustFail() {
			return
		}
		if tap, ok := r.Tap.(NumberTap); ok {
			tap.Taken(r.a.Stream, r.pacer.Number())
		}
		planned := r.pacer.Take()
		sent := planned
		if planned > r.wakesAt {
			sent = now
		}
		r.recordEnded(sent)
		r.panicOrHangIfDue()
		if len(r.inFlight) >= r.a.InFlight() {
			if r.Tap != nil {
				r.Tap.NotStarted(r.a.Stream, 1)
			}
			r.to.NotStarted(1)
			continue
		}
		if sample, pending := r.send(planned, sent, now); pending {
			r.inFlight.push(sample)
		}
	}
}

// send sends a request. pending is false if it was not sent, which is then recorded.
func (r *play) send(planned, sent, now core.Instant) (sample Sample, pending bool) {
	sample = r.Script.play(r.env.Rand(), r.began, planned, sent, r.a.Target.Timeout)
	if sample.Outcome == stats.NotSent {
		if r.Tap != nil {
			r.Tap.Executed(r.a.Stream, sample)
		}
		r.to.Released(1)
		r.to.Done(sample)
		return sample, false
	}
	if r.Tap != nil {
		r.Tap.Released(r.a.Stream, 1, now)
	}
	r.to.Released(1)
	if to, ok := r.to.(RequestRecorder); ok {
		to.Sending("")
		sample.Counted = true // it was counted when it was sent
	}
	return sample, true
}

// recordEnded records the requests that have ended by now.
func (r *play) recordEnded(now core.Instant) {
	for len(r.inFlight) > 0 && r.inFlight[0].End <= now {
		r.done(r.inFlight.pop())
	}
}

func (r *play) done(s Sample) {
	if r.Tap != nil {
		r.Tap.Executed(r.a.Stream, s)
	}
	r.to.Done(s)
	if s.Outcome == stats.OK && !r.provided {
		r.provided = true
		r.provide()
	}
}

// provide reports a dummy value for each entry of Target.Provide, which lists the values that a workflow passes on to
// later workflows. The value names the stream that it comes from.
func (r *play) provide() {
	if r.a.Provided == nil {
		return
	}
	for _, p := range r.a.Target.Provide {
		s := r.a.Stream
		value := fmt.Sprintf("%s-of-%s-%d-%d", p.Name, s.Datacenter, s.Shard, s.Attempt)
		r.a.Provided(Value{Name: p.Name, Value: value})
	}
}

// next returns when the next arrival or end of a request happens. ok is false if there is none.
func (r *play) next() (at core.Instant, ok bool) {
	if len(r.inFlight) > 0 {
		at, ok = r.inFlight[0].End, true
	}
	if !r.pacer.Finished() && (!ok || r.pacer.At() < at) {
		at, ok = r.pacer.At(), true
	}
	return r.lookForChanges(&r.pacer.schedule.plan, at), ok
}

// lookForChanges returns the wake time at, or an earlier time to poll for changes of the plan. It polls only after a
// first change, which is noticed at the next arrival: most plans never change, and polling costs simulation steps.
func (r *play) lookForChanges(plan *Plan, at core.Instant) core.Instant {
	if plan.Changed() {
		return min(at, r.env.Now().Add(changeInterval))
	}
	return at
}

// mustFail reports whether the engine must fail now.
func (r *play) mustFail() bool { return r.Script.BreakAt > 0 && r.taken >= r.Script.BreakAt }

// result returns the error that stopped the run, or nil if all arrivals were released and the engine has not failed.
func (r *play) result(stopped error) error {
	if r.pacer.Finished() && !r.mustFail() {
		return nil
	}
	return stopped
}

// drain waits for requests in flight for the drain time. It uses no context, because the run's context has ended.
func (r *play) drain(now core.Instant) {
	until := now.Add(r.a.Drain)
	r.recordEnded(now)
	for ; len(r.inFlight) > 0 && now < until; now = r.env.Now() {
		wait := min(max(r.Step, r.inFlight[0].End.Sub(now)), until.Sub(now))
		_ = r.env.Sleep(context.Background(), wait)
		r.recordEnded(min(r.env.Now(), until))
	}
	for len(r.inFlight) > 0 {
		s := r.inFlight.pop()
		s.End, s.Outcome, s.Status, s.Cause = now, stats.Interrupted, 0, CauseStopped
		r.done(s)
	}
}

// panicOrHangIfDue panics or hangs at the arrival that the script names, to test that a worker survives a faulty
// engine.
func (r *play) panicOrHangIfDue() {
	r.taken++
	if r.taken == r.Script.PanicAt {
		panic(fmt.Sprintf("scripted engine: panics at arrival %d, as told", r.taken))
	}
	for r.taken == r.Script.HangAt {
		_ = r.env.Sleep(context.Background(), core.Forever)
	}
}
