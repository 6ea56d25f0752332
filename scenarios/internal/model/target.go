package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// attempt is what the target, the simulated service under load, has received from one run of a load engine.
type attempt struct {
	load.Assignment
	node, worker, engine                string        // the names of the node, the worker and the engine
	reliable                            bool          // the engine sends what is due, unless it returns an error
	hasSteps                            bool          // the engine records the steps of iterations itself
	began, ended                        time.Duration // in virtual time; ended is never until the engine returns
	beginEvent, endEvent, lastSendEvent event         // where it began, ended, and last released an arrival
	err                                 error
	arrivals                            []arrival     // of an open plan
	last                                time.Duration // when it last released an arrival
	followed                            []load.Change // the changes of the plan that the engine has seen
	examples                            []example     // the failed requests that are reported with their responses
	provided                            []load.Value  // the values that it has taken from responses for later workflows
	tally                               stats.Tally
	plain                               plainSum // counts like tally, but without package stats
	limitsErr                           error    // set if the engine was not given its worker's limits, or its files
}

// arrival is a request, or an iteration. Its number determines its row of data and its generated values.
type arrival struct {
	number uint64
	at     time.Duration
	step   uint64 // the step of the simulation in which it was sent
}

// sendEventOf returns the event in which an attempt has sent an arrival.
func (a *attempt) sendEventOf(x arrival) event {
	return event{trace.Stamp{Step: x.step, At: x.at}, a.node}
}

// planStart returns when the attempt's plan began.
func (a *attempt) planStart() time.Duration { return a.began - a.From }

// Engine describes an engine of a worker to the model.
type Engine struct {
	Name     string
	Engine   load.Engine
	Node     string
	Config   *worker.Config
	Reliable bool // it never hangs, and ends early only with an error
}

// WrapEngine wraps an engine, and records its requests in the model. A load.Scripted ignores the steps of iterations,
// so the wrapper counts them: each step gets the latency of its iteration, and an iteration ends at its first failed
// step.
func (m *Model) WrapEngine(e Engine) load.Engine { return &observed{m, e} }

type observed struct {
	model *Model
	of    Engine
}

// Run implements load.Engine.
func (o *observed) Run(ctx context.Context, env core.Env, given load.Assignment, to load.Recorder) error {
	m, e := o.model, &o.of
	a := &attempt{
		Assignment: given, node: e.Node, worker: e.Config.Name, engine: e.Name, reliable: e.Reliable,
		ended: never, beginEvent: m.eventNow(e.Node), lastSendEvent: m.eventNow(e.Node),
	}
	// World is nil if the nodes run over real TCP. The model then has no clock, and all its times are 0.
	if m.faults.world != nil {
		a.began = m.faults.now() - env.Now().Sub(given.Start)
	}
	a.last, a.limitsErr = a.began, equal("the maximum in flight", given.MaxInFlight, e.Config.MaxInFlight)
	if given.Drain != 0 || !m.faults.tookRareBranch("worker/no-drain") {
		a.limitsErr = cmp.Or(a.limitsErr, equal("the time to drain", given.Drain, e.Config.Drain))
	}
	isUnread := func(u load.Upload) bool { return u.Content == nil }
	if e.Config.ReadFiles != nil && given.Gate() == nil && slices.ContainsFunc(given.Target.Uploads, isUnread) {
		a.limitsErr = errors.New("it may send, and its files are not read")
	}
	m.locked(func() {
		j := m.job(given.Stream.Job)
		j.attempts, m.running[given.Stream] = append(j.attempts, a), a
	})
	given.Provided = func(v load.Value) {
		v.Value = given.Stream.Workflow + "-" + v.Value + "_" // so that no value is a substring of another
		m.locked(func() { a.provided = append(a.provided, v) })
		a.Provided(v)
	}
	given.Changes = func(next uint64) []load.Change {
		changes := a.Changes(next)
		m.locked(func() { a.followed = changes })
		return changes
	}
	requests, counts := to.(load.RequestRecorder)
	if !counts {
		return fmt.Errorf("a recorder of type %T does not count requests", to)
	}
	err := e.Engine.Run(ctx, env, given, &recorder{requests, m, a})
	m.locked(func() { a.ended, a.endEvent, a.err = m.faults.now(), m.eventNow(a.node), err })
	if secrets := secretsOf(&a.Target); secrets != "" && errors.Is(err, load.ErrBroken) {
		return fmt.Errorf("%w: %s", err, secrets)
	}
	return err
}

// tookRareBranch reports whether nodes take a rare branch in this run, or may: over TCP that is not known.
func (f *faults) tookRareBranch(point string) bool {
	return f.world == nil || slices.Contains(f.world.RareBranches(), sim.RareBranch{Point: point, Taken: true})
}

// Taken records the number of an arrival that is due.
func (m *Model) Taken(s stats.Stream, number uint64) {
	m.locked(func() {
		if a := m.running[s]; a != nil {
			a.arrivals = append(a.arrivals, arrival{number, m.faults.now(), m.eventNow(a.node).Step})
		}
	})
}

// PlanOf returns the plan that an attempt was started with.
func (m *Model) PlanOf(s stats.Stream) (plan load.Plan) {
	m.locked(func() {
		if a := m.running[s]; a != nil {
			plan = a.Plan
		}
	})
	return plan
}

// RunsReliably reports whether an attempt runs, and on an engine that returns when it is stopped.
func (m *Model) RunsReliably(s stats.Stream) (runs bool) {
	m.locked(func() {
		a := m.running[s]
		runs = a != nil && a.reliable
	})
	return runs
}

// MeasureDetails gives every response what only real engines measure. Call it before nodes boot.
func (m *Model) MeasureDetails() { m.hasDetails = true }

// addDetails gives a sample its phases, its traffic and its error. No two of the numbers are equal.
func addDetails(s *load.Sample) {
	if s.Status == 0 {
		s.Err = errNoResponse
		return
	}
	took := s.End.Sub(s.Sent)
	s.Phases = stats.Phases{
		Lookup: took / 16, Connect: took / 8, TLS: took / 4, FirstByte: took / 2, Transfer: took / 32,
	}
	s.BytesSent, s.BytesReceived, s.Followed, s.Resent, s.Connected, s.Reused = 100, 900, 4, 1, 2, 3
}

var errNoResponse = errors.New("the target has not responded")

// recorder counts what an engine records, and passes it on.
type recorder struct {
	load.RequestRecorder
	model   *Model
	attempt *attempt
}

// Sending implements load.RequestRecorder.
func (r *recorder) Sending(step string) {
	r.model.locked(func() { r.attempt.hasSteps = r.attempt.hasSteps || step != "" })
	r.RequestRecorder.Sending(step)
}

// Step implements load.StepRecorder.
func (r *recorder) Step(name string, s load.Sample) {
	r.model.locked(func() {
		r.attempt.tally.Step(name, s.Measured())
		r.attempt.tally.Request(s.Measured())
		if !s.Held {
			r.attempt.plain.steps++
		}
	})
	r.RequestRecorder.Step(name, s)
}

// Released implements load.Recorder.
func (r *recorder) Released(n int) {
	r.model.locked(func() {
		r.attempt.last, r.attempt.lastSendEvent = r.model.faults.now(), r.model.eventNow(r.attempt.node)
	})
	r.RequestRecorder.Released(n)
}

// NotStarted implements load.Recorder.
func (r *recorder) NotStarted(n int) {
	r.model.locked(func() { r.attempt.tally.NotSent(stats.NotStarted, uint64(n)) })
	r.RequestRecorder.NotStarted(n)
}

// Done implements load.Recorder.
func (r *recorder) Done(s load.Sample) {
	if r.model.hasDetails {
		addDetails(&s)
	}
	var steps []load.Step
	if i := r.attempt.Target.Iteration; i != nil && s.Outcome != stats.NotSent && !r.attempt.hasSteps {
		steps = i.Steps
	}
	if s.Outcome != stats.OK {
		steps = steps[:min(len(steps), 1)]
	}
	r.model.locked(func() {
		r.attempt.tally.Sent(s.Measured())
		r.attempt.plain.add(&s)
		r.attempt.attachExample(&s)
		if r.model.hasDetails && len(steps) > 0 && s.Outcome == stats.OK {
			s.Active = s.End.Sub(s.Sent) + 1
			r.attempt.tally.Active(s.Active)
		}
	})
	for i := range steps {
		r.Step(steps[i].Name, s)
		r.Request(s)
	}
	r.RequestRecorder.Done(s)
}

// attemptsOf returns the attempts of a workflow in a datacenter. An empty name stands for all.
func (j *job) attemptsOf(workflow, datacenter string) (attempts []*attempt) {
	for _, a := range j.attempts {
		if cmp.Or(workflow, a.Stream.Workflow) == a.Stream.Workflow &&
			cmp.Or(datacenter, a.Stream.Datacenter) == a.Stream.Datacenter {
			attempts = append(attempts, a)
		}
	}
	return attempts
}

// sum returns what some attempts have measured.
func sum(attempts []*attempt) *stats.Tally {
	all := &stats.Tally{}
	for _, a := range attempts {
		all.Merge(&a.tally)
	}
	return all
}

// timeSpanOf returns when the plan of some attempts began, and when the last one ended: never and 0 if there are none.
func timeSpanOf(attempts []*attempt) (origin, ended time.Duration) {
	origin = never
	for _, a := range attempts {
		origin, ended = min(origin, a.planStart()), max(ended, a.ended)
	}
	return origin, ended
}

// countsAtEnd returns the part of counts that an engine records when a request ends.
func countsAtEnd(c stats.Counts) stats.Counts {
	c.NotSent, c.Started = [stats.Reasons]uint64{stats.NotStarted: c.NotSent[stats.NotStarted]}, 0
	return c
}

// hasAllArrivals reports whether counts include all arrivals of some attempts, and so all their requests. If a worker
// has died in the middle of an iteration, it has sent requests that no counted arrival covers.
func hasAllArrivals(counts stats.Counts, attempts []*attempt) bool {
	var all stats.Counts
	for _, a := range attempts {
		if a.hasSteps && a.ended == never {
			return false
		}
		all, _ = all.Add(a.tally.Counts)
	}
	return countsAtEnd(counts) == countsAtEnd(all)
}

// atMost returns an error if something is counted that the target has not received.
func atMost(what string, got, received stats.Counts) error {
	if _, ok := countsAtEnd(received).Sub(countsAtEnd(got)); !ok {
		return fmt.Errorf("%s counts (%v), and the target has seen (%v)", what, got, received)
	}
	return nil
}

// isObserved reports whether the model sees the load of all of a job's datacenters. It does not see the load of
// topo.Rogue, the datacenter of a Byzantine manager.
func (j *job) isObserved() bool { return !slices.Contains(j.spec.Datacenters, topo.Rogue) }

// datacenters returns the names of the cluster's datacenters.
func (m *Model) datacenters() (names []string) {
	for dc := range m.shape.Datacenters {
		names = append(names, topo.Datacenter(dc))
	}
	return names
}
