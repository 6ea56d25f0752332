package steps

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/load/datafile"
	"github.com/windtunnel/windtunnel/core/load/generate"
	"github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/corelib/itinerary"
)

// Causes of iterations that cannot continue.
const (
	CauseNoRow   = "no row of the data file is left"
	CauseNoValue = "the answer lacks a value that a later step needs"
	CauseInvalid = "the request is invalid with its values"
)

// run is one run of the engine. All of its iterations share it.
type run struct {
	env          core.Env
	client       *http.Client
	iterationCtx context.Context // ends when iterations in flight are given up
	steps        []load.Step     // a target without steps has an empty one
	plan         []prepared      // by step
	table        *rows.Table     // nil without a data file
	rows         datafile.Rows
	values       []load.Value // values from earlier workflows
	defined      []load.Value // values that the iteration defines: see load.Iteration
	generated    map[string]generate.Expression
	source       *generate.Source // of generated values and pauses
	to           load.Recorder
	requests     load.RequestRecorder  // nil if the recorder counts neither requests nor steps
	explains     load.ExchangeRecorder // nil if the recorder wants no exchanges
	several      bool                  // the arrivals are iterations: each has steps
	provided     *provided
	users        []user // of a closed plan; each is used by one goroutine at a time
	perUser      bool   // a user keeps its row and its defined values, because it takes some steps only once
}

// user is what one user keeps from one iteration to the next. In an open plan, each iteration has a new one.
type user struct {
	number uint64 // of the user, over all workers
	jar    http.Jar
	now    iteration // the current iteration; reused to avoid allocations
	way    itinerary.User
	seen   []provision // the defined values, then the values that once-only steps have provided
}

// keep keeps the values of a once-only step for later iterations. If the step is repeated, they replace its old values.
func (u *user) keep(values []provision) {
	u.seen = slices.DeleteFunc(u.seen, func(old provision) bool {
		return slices.ContainsFunc(values, func(v provision) bool { return v.step == old.step && v.Name == old.Name })
	})
	u.seen = append(u.seen, values...)
}

// iteration is one user's way through the steps.
type iteration struct {
	run  *run
	user *user
	row  rows.Row
	seen []provision // the defined values, then the values that steps have provided so far
	made generate.Iteration
	at   time.Time // the time of the current request, for generated values
}

// provision is a value that a step has provided.
type provision struct {
	step string
	load.Value
}

// invalidPause is the pause of a user who could send nothing, because its values make an invalid request. Without it,
// the user would do nothing else than try again.
const invalidPause = time.Second

// iterate runs the iteration of one arrival and records it.
func (r *run) iterate(arrival arrivals.Arrival) {
	u := r.userOf(arrival)
	it := &u.now
	*it = iteration{run: r, user: u, seen: append(it.seen[:0], u.seen...), made: r.source.Iteration(arrival.Number)}
	whole := load.Sample{Planned: arrival.Planned, Sent: r.env.Now()}
	if cause := it.takeRow(arrival.Number); cause != "" {
		whole.End, whole.Outcome, whole.Cause = whole.Sent, stats.Failed, cause
		it.record("", whole, true)
		r.done(whole, 0)
		arrival.PauseAfter(invalidPause)
		return
	}
	it.define()
	planned, first, pause, paused := arrival.Planned, true, time.Duration(0), time.Duration(0)
	for i := range r.plan {
		step := &r.plan[i]
		if r.steps[i].Once && !u.way.Takes(i, r.env.Now().Add(pause)) {
			continue
		}
		if !first {
			begun := r.env.Now()
			if pause > 0 && r.env.Sleep(r.iterationCtx, pause) != nil { // the drain time ended during the pause
				whole.Outcome, whole.Status, whole.Cause = stats.Interrupted, 0, load.CauseStopped
				break
			}
			planned = r.env.Now()
			paused += planned.Sub(begun)
		}
		before := len(it.seen)
		sample := it.send(step, planned)
		sample.Values = it
		it.record(step.name, sample, first)
		add(&whole, sample, first)
		first = false
		if sample.Outcome != stats.OK {
			pause = u.way.Failed(i, sample.End, &it.made)
			if sample.Cause == CauseInvalid {
				pause = max(pause, invalidPause)
			}
			break
		}
		pause = u.way.Succeeded(i, sample.Sent, &it.made)
		if r.steps[i].Once {
			u.keep(it.seen[before:])
		}
	}
	whole.End = r.env.Now()
	r.done(whole, paused)
	arrival.PauseAfter(pause) // the time after the last response is not part of the iteration
}

// record records how a request ended, if the arrivals are iterations. If the first one was not sent, nothing of the
// iteration was: the arrival counts as not sent.
func (it *iteration) record(step string, sample load.Sample, first bool) {
	to := it.run.requests
	if to == nil || !it.run.several {
		return
	}
	if step != "" {
		to.Step(step, sample)
		sample.Exchange = nil // already recorded with the step
	}
	if !first || sample.Outcome != stats.NotSent {
		to.Request(sample)
	}
}

// done records the end of an arrival. paused is the sum of its pauses, which Sample.Active excludes.
func (r *run) done(whole load.Sample, paused time.Duration) {
	if r.requests != nil && r.several {
		whole.Counted = true                               // each of its requests was counted when it was sent
		whole.Phases, whole.Exchange = stats.Phases{}, nil // they are recorded with its last request
		if whole.Outcome != stats.NotSent && whole.Outcome != stats.Interrupted {
			whole.Active = max(whole.End.Sub(whole.Sent)-paused, 1)
		}
	}
	r.to.Done(whole)
}

// takeRow reads the iteration's row of the data file, if the job has one. It returns the cause of a failure, or "".
func (it *iteration) takeRow(number uint64) (cause string) {
	if it.run.table == nil {
		return ""
	}
	if it.run.perUser {
		number = it.user.number
	}
	row, ok := it.run.table.Row(number)
	if !ok {
		return CauseNoRow
	}
	var err error
	if it.row, err = it.run.rows.Row(row); err != nil {
		return err.Error()
	}
	return ""
}

// define adds the values that the iteration has from its start. A name without a value stays a placeholder. A user with
// once-only steps keeps the values of its first iteration, because later requests refer to what those steps have
// created with them.
func (it *iteration) define() {
	if len(it.run.defined) == 0 || len(it.user.seen) > 0 {
		return
	}
	it.at = time.Now()
	for _, v := range it.run.defined {
		value, _ := v.Define(it.value)
		it.seen = append(it.seen, provision{Value: value})
	}
	if it.run.perUser {
		it.user.seen = slices.Clone(it.seen)
	}
}

// userOf returns the user of an arrival.
func (r *run) userOf(arrival arrivals.Arrival) *user {
	if r.users == nil {
		return &user{way: itinerary.New(r.steps)}
	}
	return &r.users[arrival.User]
}

// add adds a step to the sample of its iteration, which ends like its last step.
func add(whole *load.Sample, step load.Sample, first bool) {
	before := *whole
	*whole = step
	whole.Planned, whole.Sent = before.Planned, before.Sent
	if first {
		whole.Sent = step.Sent
	}
	whole.Followed += before.Followed
	whole.Resent += before.Resent
	whole.BytesSent += before.BytesSent
	whole.BytesReceived += before.BytesReceived
	whole.Connected += before.Connected
	whole.Reused += before.Reused
	if !first && step.Outcome == stats.NotSent {
		// An earlier step was sent, so the iteration as a whole cannot count as NotSent.
		whole.Outcome = stats.Failed
		if step.Reason == stats.Cancelled {
			whole.Outcome = stats.Interrupted
		}
	}
}

// send sends the request of a step with the iteration's values.
func (it *iteration) send(step *prepared, planned core.Instant) load.Sample {
	request := step.request
	if request == nil {
		var err error
		it.at = time.Now()
		if request, err = step.fill(it.value); err != nil {
			now := it.run.env.Now()
			return load.Sample{
				Planned: planned, Sent: now, End: now, Outcome: stats.Failed, Cause: CauseInvalid, Err: err,
			}
		}
	}
	call := http.Call{
		Request: request, Planned: planned, StatusOnly: step.extractor == nil || !step.extractor.NeedsHeader(),
		Counts: it.run.requests, Step: step.name, Exchanges: it.run.explains,
	}
	if it.run.users != nil || len(it.run.plan) > 1 { // otherwise no request would send the cookies back
		call.Jar = &it.user.jar
	}
	if step.extractor != nil {
		call.Keep = maxSearched
	}
	answer := it.run.client.Do(call)
	if step.extractor == nil || answer.Outcome != stats.OK {
		return answer.Sample
	}
	found := step.extractor.From(answer)
	it.run.provided.add(found)
	for _, v := range found {
		it.seen = append(it.seen, provision{step.name, v})
	}
	for _, name := range step.needed {
		if _, ok := it.provided(step.name + "." + name); !ok {
			answer.Outcome, answer.Cause = stats.Failed, CauseNoValue
			answer.Err = fmt.Errorf("%s: %w", step.name, step.extractor.WhyNot(answer, name))
			answer.Explain()
			break
		}
	}
	return answer.Sample
}

// maxSearched is how much of a body is searched for values, in bytes.
const maxSearched = http.MaxKept

// value returns the value of a placeholder.
func (it *iteration) value(name string) (load.Value, bool) {
	if value, ok := it.row.Value(name); ok {
		return load.Value{Value: value, JSON: it.run.table.IsJSON(name)}, true
	}
	if value, ok := it.provided(name); ok {
		return value, true
	}
	for _, v := range it.run.values {
		if v.Name == name {
			return v, true
		}
	}
	if e, ok := it.run.generated[name]; ok {
		return load.Value{Value: it.made.Value(e, it.at), JSON: e.IsNumber}, true
	}
	return load.Value{}, false
}

// provided returns the latest value that a step has provided, by its own name or by "step.name".
func (it *iteration) provided(name string) (load.Value, bool) {
	for _, v := range slices.Backward(it.seen) {
		if v.Name == name || v.step+"."+v.Name == name {
			return v.Value, true
		}
	}
	return load.Value{}, false
}
