package harness

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	gen "github.com/windtunnel/windtunnel/core/load/generate"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/corelib/itinerary"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
)

// serviceEngine sends requests to a Service, the simulated target of the load. Unlike load.Scripted, it measures as the
// HTTP engines do: each step is a request of its own, and a request ends when the engine gets to read its response.
//
// In an open plan, iterations arrive at a given rate. In a closed plan, each of a fixed set of users runs one iteration
// after another.
type serviceEngine struct {
	service *Service
	tap     *invariant.Tap // records what is really sent, for the invariants
}

// serviceRun is one run of a serviceEngine.
type serviceRun struct {
	serviceEngine
	load.Assignment
	env   core.Env
	to    load.RequestRecorder
	steps []load.Step
	pacer *load.Pacer // schedules the arrivals of an open plan; nil in a closed plan
	crowd *load.Crowd // schedules the users of a closed plan; nil in an open plan
	draws *gen.Source // the random values of the iterations, such as pauses

	visits []*visit
	users  map[uint32]*visitor // of a closed plan
	// The values of Target.Provide have been reported; the plan has been changed.
	provided, isChanged bool
}

// visitor is a user, and its state at the service.
type visitor struct {
	itinerary.User
	account account
}

// visit is an iteration in progress.
type visit struct {
	whole, sample load.Sample // of the whole iteration, and of its current request
	user          *visitor
	step          int
	tries         itinerary.Tries    // of step
	isRenewing    bool               // the user logs in again, which is the first step, and then continues with step
	due           core.Instant       // of the next request, or of the response to request
	request       *invariant.Request // nil unless a request is in flight
	isFirst       bool               // no request has ended yet
	takes         time.Duration      // the sum of the target's response times and of the pauses so far
	draws         gen.Iteration
}

// Run implements load.Engine.
func (e serviceEngine) Run(ctx context.Context, env core.Env, a load.Assignment, to load.Recorder) (stopped error) {
	r := &serviceRun{
		serviceEngine: e, Assignment: a, env: env, steps: generate.Steps(&a.Target), draws: a.Source(),
		users: map[uint32]*visitor{},
	}
	r.to, _ = to.(load.RequestRecorder) // package model has checked that it is a RequestRecorder
	r.Changes = func(next uint64) []load.Change {
		changes := a.Changes(next)
		r.isChanged = len(changes) > 0
		return changes
	}
	if a.Plan.Closed {
		r.crowd = r.Crowd()
	} else {
		r.pacer = r.Pacer()
	}
	for ctx.Err() == nil && stopped == nil {
		now := env.Now()
		r.advance(now)
		stopped = r.release(ctx, now)
		e.tap.Ran(&r.Assignment, r.elapsed(now)) // records until which time of its plan the engine has run
		next, hasMore := r.nextArrival(now)
		if !hasMore && len(r.visits) == 0 {
			e.tap.Completed(&r.Assignment)
			return nil
		}
		if stopped == nil {
			_ = env.Sleep(ctx, r.earliest(next).Sub(now)) // the loop checks whether the context has ended
		}
	}
	if r.crowd != nil || !r.pacer.Finished() {
		stopped = cmp.Or(stopped, context.Cause(ctx))
	}
	r.drain()
	return stopped
}

func (r *serviceRun) elapsed(at core.Instant) time.Duration { return r.From + at.Sub(r.Start) }

// nextArrival returns when to look for arrivals again. To save steps, it polls for changes of the plan only after the
// first change.
func (r *serviceRun) nextArrival(now core.Instant) (at core.Instant, hasMore bool) {
	switch {
	case r.crowd != nil:
		if turn, isWaiting := r.crowd.Next(); isWaiting {
			return turn.Planned, true
		}
	case r.pacer.Finished():
	case r.isChanged:
		return now.Add(r.pacer.Wait(now)), true
	default:
		return r.pacer.At(), true
	}
	return now.Add(time.Hour), false
}

// earliest returns the earliest of at and the times at which the visits are due.
func (r *serviceRun) earliest(at core.Instant) core.Instant {
	for _, v := range r.visits {
		at = min(at, v.due)
	}
	return at
}

// release begins the iterations that are due. It returns an error if the worker may not send any more.
func (r *serviceRun) release(ctx context.Context, now core.Instant) error {
	if r.crowd != nil {
		r.crowd.Update(now)
		for turn, ok := r.crowd.Next(); ok && turn.Planned <= now; turn, ok = r.crowd.Next() {
			if err := r.MayRelease(ctx); err != nil {
				return err //nolint:wrapcheck // as load.Engine requires
			}
			r.begin(r.crowd.Take(), now)
		}
		return nil
	}
	due := r.pacer.Due(now)
	if err := r.MayRelease(ctx); err != nil && !r.pacer.Finished() {
		return err //nolint:wrapcheck // as load.Engine requires
	}
	for range due {
		number := r.pacer.Number()
		r.tap.Taken(r.Stream, number)
		turn := load.Turn{Planned: r.pacer.Take(), Number: number}
		if len(r.visits) < r.InFlight() {
			r.begin(turn, now)
			continue
		}
		r.tap.NotStarted(r.Stream, 1)
		r.to.NotStarted(1)
	}
	return nil
}

func (r *serviceRun) begin(turn load.Turn, now core.Instant) {
	r.to.Released(1)
	if r.crowd == nil || r.users[turn.User] == nil {
		r.users[turn.User] = &visitor{User: itinerary.New(r.steps)}
	}
	v := &visit{user: r.users[turn.User], isFirst: true, draws: r.draws.Iteration(turn.Number)}
	v.whole = load.Sample{Planned: turn.Planned, Sent: now, User: turn.User}
	r.skipTaken(v, now)
	r.send(v, turn.Planned, now)
	if v.sample.Counted {
		r.tap.Released(r.Stream, 1, now)
	}
	r.visits = append(r.visits, v)
}

// skipTaken moves a visit past the steps that its user does not take at an instant. It takes the last step.
func (r *serviceRun) skipTaken(v *visit, at core.Instant) {
	for !v.user.Takes(v.step, at) {
		v.step++
	}
}

// current returns the step of the visit's current request.
func (v *visit) current() int {
	if v.isRenewing {
		return 0
	}
	return v.step
}

// advance reads the responses and sends the requests that are due.
func (r *serviceRun) advance(now core.Instant) {
	r.visits = slices.DeleteFunc(r.visits, func(v *visit) (hasEnded bool) {
		if v.request != nil && v.due <= now {
			hasEnded = r.receive(v, now)
		}
		if !hasEnded && v.request == nil && v.due <= now {
			r.send(v, now, now)
		}
		return hasEnded
	})
}

func (r *serviceRun) send(v *visit, planned, now core.Instant) {
	step := &r.steps[v.current()]
	v.request = r.tap.Sent(&invariant.Request{
		Stream: r.Stream, Step: step.Name, User: v.whole.User, IsFirst: v.isFirst,
		Planned: r.elapsed(planned), Began: r.elapsed(v.whole.Planned), Late: now.Sub(planned),
	})
	cause := r.service.respond(v.request, r.elapsed(now), step.Target.Timeout)
	r.service.applyState(v.request, step, &v.user.account)
	v.due, v.takes = now.Add(v.request.Takes), v.takes+v.request.Takes
	v.sample = load.Sample{
		Planned: planned, Sent: now, Outcome: v.request.Outcome, Status: v.request.Status, Cause: cause,
		Counted: v.request.Outcome != stats.NotSent, Phases: stats.Phases{Connect: v.request.Takes},
	}
	if v.sample.Counted {
		r.to.Sending(step.Name)
	}
	if v.sample.Status >= 400 {
		v.sample.Outcome = stats.Failed
	}
	if v.sample.Status != 0 {
		v.sample.Phases = stats.Phases{FirstByte: v.request.Takes / 2, Transfer: v.request.Takes / 2}
	}
}

// receive records the response to a visit's request, and reports whether the visit has ended with it.
func (r *serviceRun) receive(v *visit, now core.Instant) (hasEnded bool) {
	v.request.Unread = now.Sub(v.due) // how long the response has waited for the worker
	pause, hasEnded := r.proceed(v, now)
	if !hasEnded {
		v.due, v.takes = now.Add(pause), v.takes+pause
		return false
	}
	r.end(v, now)
	if v.sample.Outcome == stats.OK && !r.provided {
		r.provided = true
		for _, p := range r.Target.Provide {
			r.Provided(load.Value{Name: p.Name, Value: r.Stream.Datacenter})
		}
	}
	if r.crowd != nil {
		r.crowd.Ended(v.whole.User, now.Add(pause))
	}
	return true
}

// proceed records a response, and moves the visit to its next request. It returns the pause before that request, or
// after the iteration if it has ended.
func (r *serviceRun) proceed(v *visit, now core.Instant) (pause time.Duration, hasEnded bool) {
	tries := &v.tries
	if v.isRenewing {
		tries = &itinerary.Tries{}
	}
	v.sample.End = now
	next := v.user.Decide(v.current(), tries, &v.sample, v.sample.Status == 404)
	r.record(v, now)
	switch next {
	case itinerary.Fail:
		return v.user.Failed(v.step, now, &v.draws), true
	case itinerary.Poll:
		return r.steps[v.step].TryPause, false
	case itinerary.Renew:
		v.isRenewing = true
		return 0, false
	case itinerary.Proceed:
	}
	pause = v.user.Succeeded(v.current(), v.sample.Sent, &v.draws)
	if v.isRenewing {
		v.isRenewing = false
		return 0, false
	}
	if v.step == len(r.steps)-1 {
		return pause, true
	}
	v.step++
	r.skipTaken(v, now.Add(pause))
	return pause, false
}

func (r *serviceRun) record(v *visit, now core.Instant) {
	v.sample.End, v.request, v.isFirst = now, nil, false
	v.sample.Offset = v.sample.Planned.Sub(v.whole.Planned)
	if name := r.steps[v.current()].Name; name != "" {
		r.to.Step(name, v.sample)
		r.to.Request(v.sample)
		v.sample.Phases = stats.Phases{}
	}
}

// end records an iteration, which ends like its last request.
func (r *serviceRun) end(v *visit, now core.Instant) {
	s := v.sample
	for _, poll := range v.tries.Settle(s.Outcome) { // Only the last step polls.
		poll.Offset = poll.Planned.Sub(v.whole.Planned)
		r.to.Step(r.steps[v.step].Name, poll)
		r.to.Request(poll)
	}
	v.user.account.endIteration(s.Outcome)
	s.Planned, s.Sent, s.End, s.Held, s.Renewals = v.whole.Planned, v.whole.Sent, now, false, 0
	if len(r.steps) > 1 {
		r.tap.Iterated(&invariant.Request{
			Stream: r.Stream, Planned: r.elapsed(s.Planned), Outcome: s.Outcome, Status: s.Status, Takes: v.takes,
			Late: s.Sent.Sub(s.Planned), Unread: max(now.Sub(s.Sent)-v.takes, 0),
			IsInterrupted: s.Outcome == stats.Interrupted,
		})
	}
	r.tap.Executed(r.Stream, s)
	r.to.Done(s)
}

// drain lets the visits continue for the drain time, and then interrupts them.
func (r *serviceRun) drain() {
	until := r.env.Now().Add(r.Drain)
	for now := r.env.Now(); len(r.visits) > 0 && now < until; now = r.env.Now() {
		_ = r.env.Sleep(context.Background(), r.earliest(until).Sub(now))
		r.advance(r.env.Now())
	}
	for _, v := range r.visits {
		if v.sample.Counted {
			v.sample.Outcome, v.sample.Status, v.sample.Cause = stats.Interrupted, 0, load.CauseStopped
		}
		if v.request != nil {
			v.request.IsInterrupted = true
			r.record(v, r.env.Now())
		}
		r.end(v, r.env.Now())
	}
}
