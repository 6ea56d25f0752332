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
	env           core.Env
	client        *http.Client
	iterationCtx  context.Context // ends when iterations in flight are given up
	steps         []load.Step     // a target without steps has a single empty step
	plan          []prepared      // by step
	table         *rows.Table     // nil without a data file
	rows          datafile.Rows
	values        []load.Value // values from earlier workflows
	defined       []load.Value // values that the iteration defines: see load.Iteration
	generated     map[string]generate.Expression
	source        *generate.Source // the source of generated values and pauses
	to            load.Recorder
	requests      load.RequestRecorder  // nil if the recorder counts neither requests nor steps
	exchanges     load.ExchangeRecorder // nil unless the recorder wants requests and responses that explain failures
	hasSteps      bool                  // an arrival is an iteration with steps, and not a single request
	provided      *provided             // the values that this run passes on to later workflows
	users         []user                // the users of a closed plan; each is used by one goroutine at a time
	rowPerUser    bool                  // a user keeps its row
	usedOnce      []string              // see load.Iteration.UsedOnce
	clearsCookies bool                  // each iteration has another row, and no once-only step has opened a session
}

// user is what one user keeps from one iteration to the next. In an open plan, each iteration has a new user.
type user struct {
	number   uint64 // the number of the user, over all workers
	callUser uint32 // the http.Call.User of its requests
	jar      http.Jar
	now      iteration       // the current iteration; reused to avoid allocations
	progress itinerary.User  // the user's progress through the steps, across iterations
	seen     []provision     // the values that once-only steps have provided
	first    *firstIteration // nil until an iteration has its row, and without once-only steps that have placeholders
}

// firstIteration has the values of a user's first iteration, which once-only steps use whenever they are taken.
type firstIteration struct {
	row       rows.Row
	generator generate.Iteration
	defined   []provision // only the values that once-only steps use
}

// keep keeps the values of a once-only step (load.Step.Once) for later iterations. If the step is repeated, they
// replace its previous values.
func (u *user) keep(values []provision) {
	u.seen = slices.DeleteFunc(u.seen, func(old provision) bool {
		return slices.ContainsFunc(values, func(v provision) bool { return v.step == old.step && v.Name == old.Name })
	})
	u.seen = append(u.seen, values...)
}

// iteration is one pass of a user through the steps.
type iteration struct {
	run       *run
	user      *user
	row       rows.Row
	first     *firstIteration    // the user's, while the current request is of a once-only step; otherwise nil
	seen      []provision        // the defined values, then the values that steps have provided so far
	generator generate.Iteration // makes the generated and random values of this iteration
	at        time.Time          // the time of the current request, for generated values

	whole   load.Sample   // the sample of the iteration as a whole, so far
	hasSent bool          // a request was tried
	paused  time.Duration // the total time of its pauses
}

// provision is a value that a step has provided.
type provision struct {
	step string
	load.Value
}

// invalidPause is the pause of a user who could send nothing, because its values make an invalid request. Without it,
// the user would retry in a busy loop.
const invalidPause = time.Second

// iterate runs the iteration of one arrival and records it.
func (r *run) iterate(arrival arrivals.Arrival) {
	u := r.userOf(arrival)
	it := &u.now
	*it = iteration{run: r, user: u, seen: it.seen[:0], generator: r.source.Iteration(arrival.Number)}
	if r.clearsCookies {
		u.jar = http.Jar{}
	}
	it.whole = load.Sample{Planned: arrival.Planned, Sent: r.env.Now()}
	if cause := it.takeRow(arrival.Number); cause != "" {
		it.whole.End, it.whole.Outcome, it.whole.Cause = it.whole.Sent, stats.Failed, cause
		it.record("", it.whole)
		it.done()
		arrival.PauseAfter(invalidPause)
		return
	}
	it.define()
	it.seen = append(it.seen, u.seen...)
	pause := time.Duration(0)
	for i := range r.plan {
		if r.steps[i].Once && !u.progress.Takes(i, r.env.Now().Add(pause)) {
			continue
		}
		if !it.wait(pause) {
			break
		}
		var ok bool
		if pause, ok = it.take(i); !ok {
			pause = u.progress.Failed(i, r.env.Now(), &it.generator)
			if it.whole.Cause == CauseInvalid {
				pause = max(pause, invalidPause)
			}
			break
		}
	}
	it.whole.End = r.env.Now()
	it.done()
	arrival.PauseAfter(pause) // the time after the last response is not part of the iteration
}

// wait pauses within the iteration. If the drain time ends meanwhile, it interrupts the iteration and returns false.
func (it *iteration) wait(pause time.Duration) bool {
	if pause <= 0 {
		return true
	}
	begun := it.run.env.Now()
	if it.run.env.Sleep(it.run.iterationCtx, pause) != nil {
		it.whole.Outcome, it.whole.Status, it.whole.Cause = stats.Interrupted, 0, load.CauseStopped
		return false
	}
	it.paused += it.run.env.Now().Sub(begun)
	return true
}

// take sends step i until it has succeeded or may not be sent again, and returns the pause after a success.
func (it *iteration) take(i int) (pause time.Duration, ok bool) {
	step, name := &it.run.steps[i], it.run.plan[i].name
	var tries itinerary.Tries
	for goesOn := true; goesOn; {
		before := len(it.seen)
		answer := it.send(i)
		cause := answer.Cause
		next := it.user.progress.Decide(i, &tries, &answer.Sample, answer.MayBeEarly)
		if next == itinerary.Fail && answer.Cause != cause {
			answer.Explain()
		}
		answer.Values = it
		it.record(name, answer.Sample)
		switch next {
		case itinerary.Poll:
			goesOn = it.wait(step.TryPause)
		case itinerary.Renew:
			goesOn = it.renew(tries.Logins)
		case itinerary.Proceed:
			if step.Once {
				it.user.keep(it.seen[before:])
			}
			pause, ok, goesOn = it.user.progress.Succeeded(i, answer.Sent, &it.generator), true, false
		case itinerary.Fail:
			goesOn = false
		}
	}
	for _, poll := range tries.Settle(it.whole.Outcome) {
		it.report(name, poll, true)
	}
	return pause, ok
}

// renew repeats earlier steps, without their pauses, until a step fails.
func (it *iteration) renew(steps []int) bool {
	for _, i := range steps {
		if _, ok := it.take(i); !ok {
			return false
		}
	}
	return true
}

// record counts how a request has ended, on its own and in its iteration.
func (it *iteration) record(step string, sample load.Sample) {
	it.report(step, sample, it.hasSent)
	it.add(&sample)
}

// report counts a request on its own, if each arrival is an iteration of several steps and not a single request.
// hasSent says that the iteration has tried an earlier request. If the first request was not sent, no part of the
// iteration was sent: the arrival counts as not sent.
func (it *iteration) report(step string, sample load.Sample, hasSent bool) {
	to := it.run.requests
	if to == nil || !it.run.hasSteps {
		return
	}
	if step != "" {
		sample.Offset = sample.Planned.Sub(it.whole.Planned)
		to.Step(step, sample)
		sample.Exchange = nil // already recorded with the step
	}
	if hasSent || sample.Outcome != stats.NotSent {
		to.Request(sample)
	}
}

// add adds a request to the sample of its iteration. The iteration gets the outcome of its last request.
func (it *iteration) add(request *load.Sample) {
	if it.hasSent {
		itinerary.AddTraffic(&it.whole, request)
		itinerary.EndLike(&it.whole, request, true)
	} else {
		it.whole, it.hasSent = *request, true
		it.whole.Held = false
	}
}

// done records the end of the arrival.
func (it *iteration) done() {
	whole := &it.whole
	if it.run.requests != nil && it.run.hasSteps {
		whole.Counted = true                               // each of its requests is counted on its own
		whole.Phases, whole.Exchange = stats.Phases{}, nil // they are recorded with its requests
		if whole.Outcome != stats.NotSent && whole.Outcome != stats.Interrupted {
			whole.Active = max(whole.End.Sub(whole.Sent)-it.paused, 1)
		}
	}
	it.run.to.Done(*whole)
}

// takeRow reads the iteration's row of the data file, if the job has one. It returns the cause of a failure, or "".
func (it *iteration) takeRow(number uint64) (cause string) {
	if it.run.table == nil {
		return ""
	}
	if it.run.rowPerUser {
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

// define adds the values that the iteration has from its start. A value that cannot be made is left out, so a request
// that uses it is invalid. A user keeps the values that its once-only steps use, because later requests refer to what
// those steps have created with them.
func (it *iteration) define() {
	u, usedOnce := it.user, it.run.usedOnce
	if u.first != nil {
		it.seen = append(it.seen, u.first.defined...)
	}
	for _, v := range it.run.defined {
		if u.first != nil && slices.Contains(usedOnce, v.Name) {
			continue
		}
		it.at = time.Now()
		if value, missing := v.Define(it.value); missing == "" {
			it.seen = append(it.seen, provision{Value: value})
		}
	}
	if u.first == nil && len(usedOnce) > 0 {
		isRenewed := func(v provision) bool { return !slices.Contains(usedOnce, v.Name) }
		u.first = &firstIteration{it.row, it.generator, slices.DeleteFunc(slices.Clone(it.seen), isRenewed)}
	}
}

// userOf returns the user of an arrival.
func (r *run) userOf(arrival arrivals.Arrival) *user {
	if r.users == nil {
		return &user{progress: itinerary.New(r.steps)}
	}
	return &r.users[arrival.User]
}

// send sends the request of step i with the iteration's values.
func (it *iteration) send(i int) http.Answer {
	step, planned := &it.run.plan[i], it.whole.Planned
	it.first = nil
	if it.run.steps[i].Once {
		it.first = it.user.first
	}
	if it.hasSent {
		planned = it.run.env.Now()
	}
	request, extractor := step.request, step.extractor
	if request == nil {
		var err error
		it.at = time.Now()
		if request, extractor, err = step.fill(it.value); err != nil {
			now := it.run.env.Now()
			return http.Answer{Sample: load.Sample{
				Planned: planned, Sent: now, End: now, Outcome: stats.Failed, Cause: CauseInvalid, Err: err,
			}}
		}
	}
	call := http.Call{
		Request: request, Planned: planned, StatusOnly: extractor == nil || !extractor.NeedsHeader(),
		Step: step.name, Exchanges: it.run.exchanges, User: it.user.callUser, Counts: it.run.requests,
	}
	if it.run.users != nil || len(it.run.plan) > 1 || it.run.steps[i].Tries > 1 { // otherwise no cookie is sent back
		call.Jar = &it.user.jar
	}
	if extractor != nil {
		call.Keep = maxSearched
	}
	answer := it.run.client.Do(call)
	if extractor != nil && answer.Outcome == stats.OK && it.user.progress.RefusedLogins(i, &answer.Sample) == nil {
		it.extract(step, extractor, &answer)
	}
	return answer
}

// extract keeps the values that a response provides. It fails the request if the response lacks a value that a later
// step needs.
func (it *iteration) extract(step *prepared, extractor *http.Extractor, answer *http.Answer) {
	if step.picks {
		answer.Pick = it.generator.Fraction()
	}
	found := extractor.From(*answer)
	it.run.provided.add(found)
	for _, v := range found {
		it.seen = append(it.seen, provision{step.name, v})
	}
	for _, name := range step.needed {
		if !slices.ContainsFunc(found, func(v load.Value) bool { return v.Name == name }) {
			answer.Outcome, answer.Cause = stats.Failed, CauseNoValue
			answer.Err = fmt.Errorf("%s: %w", step.name, extractor.WhyNot(*answer, name))
			answer.Explain()
			return
		}
	}
}

// maxSearched is how much of a body is searched for values, in bytes.
const maxSearched = http.MaxKept

// value returns the value of a placeholder.
func (it *iteration) value(name string) (load.Value, bool) {
	if value, ok := it.currentRow().Value(name); ok {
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
		generator := &it.generator
		if it.first != nil && e.NamesIteration() {
			generator = &it.first.generator
		}
		return load.Value{Value: generator.Value(e, it.at), JSON: e.IsNumber}, true
	}
	return load.Value{}, false
}

// currentRow returns the row of the current request.
func (it *iteration) currentRow() rows.Row {
	if it.first != nil {
		return it.first.row
	}
	return it.row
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
