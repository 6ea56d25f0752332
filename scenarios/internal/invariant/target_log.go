package invariant

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
)

// This file computes the figures of a job, such as its error rate, from the log of the target, which is the simulated
// service under load. It follows the definitions in docs/reference/job-file.md, and knows nothing of outages.

// Request is a request that the target has received, whether or not its worker has lived to see the response.
type Request struct {
	Stream       stats.Stream
	Worker, Step string
	User         uint32
	IsFirst      bool          // the request is the first of its iteration
	Planned      time.Duration // since the start of its workflow's plan
	Began        time.Duration // Planned of the first request of its iteration
	Received     time.Duration // by the World's clock
	Outcome      stats.Outcome
	Status       int
	// The worker's response time is the sum of these. Takes is the target's time. Late and Unread are the worker's own
	// delays, before it has sent the request and after the response has arrived.
	Takes, Late, Unread time.Duration
	IsInterrupted       bool // the worker has not waited for the Outcome
	EndsSession         bool // the response makes its user log in again
}

// targetLog is what the target has seen of a job.
type targetLog struct {
	file                 *generate.JobFile
	workflows            []protocol.WorkflowSpec // with the changes of their plans
	attempts             []Executed
	warmUps              map[string]time.Duration // what is left of the warm-up for each dependent workflow
	requests, iterations []*Request
	counts               stats.Counts // of the arrivals that have ended
	isCompleted          bool
	first, last          time.Duration // when the first and the last request were received
}

// targetLogOf returns what the target has seen of a job.
func (a *Audit) targetLogOf(job string, file *generate.JobFile) *targetLog {
	l := &targetLog{file: file, attempts: a.Truth.ofJob(job), warmUps: map[string]time.Duration{}}
	for _, w := range a.allWitnesses() { // a witness observes a client's session
		if w.session.Job() == job {
			l.workflows, l.isCompleted = w.changedWorkflows(), w.session.Books().Status.State == protocol.JobCompleted
		}
	}
	for _, e := range l.attempts {
		for _, r := range e.Requests {
			l.first, l.last = min(cmp.Or(l.first, r.Received), r.Received), max(l.last, r.Received)
		}
		l.requests, l.iterations = append(l.requests, e.Requests...), append(l.iterations, e.Iterations...)
		l.counts, _ = l.counts.Add(e.Counts)
		l.warmUps[e.Stream.Workflow] = *a.warmUps.get(workflowKey{job, e.Stream.Workflow})
	}
	l.requests = slices.DeleteFunc(l.requests, func(r *Request) bool { return r.Outcome == stats.NotSent })
	return l
}

// bounds are the values that a figure may have, in the unit of results.Range. They differ where the manual leaves a
// choice, such as the exact end of a load, or whether a delay of the worker counts.
type bounds struct{ low, high float64 }

// unmeasured is the empty range, for a figure that has no requests.
var unmeasured = bounds{math.Inf(1), math.Inf(-1)}

func (b bounds) String() string {
	if b == unmeasured {
		return "no such requests"
	}
	return fmt.Sprintf("%.4g to %.4g", b.low, b.high)
}

func (b bounds) join(c bounds) bounds { return bounds{min(b.low, c.low), max(b.high, c.high)} }

// judge reports whether some value within the bounds meets a threshold, and whether some value violates it.
func (b bounds) judge(t generate.Threshold) (mayHold, mayCross bool) {
	operator, limit := t.Bound()
	holds := func(v float64) bool {
		return v == limit && len(operator) == 2 || v < limit && operator[0] == '<' || v > limit && operator[0] == '>'
	}
	if b == unmeasured {
		return false, true
	}
	return holds(b.low) || holds(b.high), !holds(b.low) || !holds(b.high)
}

// warmUp returns the part of a workflow's plan that is not measured.
func (l *targetLog) warmUp(w *protocol.WorkflowSpec) time.Duration {
	if len(w.After) > 0 {
		return min(l.warmUps[w.Name], l.file.WarmUp)
	}
	return l.file.WarmUp
}

// measured returns the requests that a threshold is about, without the warm-up.
func (l *targetLog) measured(t generate.Threshold) (all []*Request) {
	for i := range l.workflows {
		w := &l.workflows[i]
		steps, logged := generate.Steps(&w.Target), l.requests
		if t.Figure.OfIterations() {
			steps, logged = []load.Step{{}}, l.iterations
		}
		for _, step := range steps {
			for _, r := range logged {
				if r.Stream.Workflow == w.Name && r.Step == step.Name && r.Planned >= l.warmUp(w) &&
					t.Covers(w, step) && cmp.Or(t.Datacenter, r.Stream.Datacenter) == r.Stream.Datacenter {
					all = append(all, r)
				}
			}
		}
	}
	return all
}

// covered returns the workflows that have requests that a threshold is about.
func (l *targetLog) covered(t generate.Threshold) []protocol.WorkflowSpec {
	return slices.DeleteFunc(slices.Clone(l.workflows), func(w protocol.WorkflowSpec) bool {
		return !slices.ContainsFunc(generate.Steps(&w.Target), func(s load.Step) bool { return t.Covers(&w, s) })
	})
}

// figure returns the true figure of a threshold for some of its requests.
func (l *targetLog) figure(t generate.Threshold, requests []*Request) bounds {
	n := float64(len(requests))
	switch t.Figure.Kind {
	case threshold.Requests:
		return bounds{n, n}
	case threshold.PerSecond:
		span, own := l.span(t, l.file.Model.IsClosed()), l.withoutCarried(requests)
		return bounds{own.low / span.high, own.high / max(span.low, 1e-9)}
	case threshold.SentRate:
		lowest := bounds{1, 1}
		for _, w := range l.covered(t) {
			t.Workflow = w.Name
			own := l.sentShare(t, false, true)
			lowest = bounds{min(lowest.low, own.low), min(lowest.high, own.high)}
		}
		if l.file.Model.IsClosed() && !l.isCompleted { // A closed-model plan ends when its job does.
			lowest.high = 1
		}
		return lowest
	default:
		finished := slices.DeleteFunc(slices.Clone(requests), func(r *Request) bool { return r.IsInterrupted })
		return l.ofResponses(t, requests).join(l.ofResponses(t, finished))
	}
}

// withoutCarried returns how many requests count for a rate. In an open plan, those of iterations that have begun in
// the warm-up do not, unless there are no others.
func (l *targetLog) withoutCarried(requests []*Request) bounds {
	var own float64
	for _, r := range requests {
		i := slices.IndexFunc(l.workflows, func(w protocol.WorkflowSpec) bool { return w.Name == r.Stream.Workflow })
		if w := &l.workflows[i]; w.Plan.Closed || r.Began >= l.warmUp(w) {
			own++
		}
	}
	return bounds{own, cmp.Or(own, float64(len(requests)))}
}

// ofResponses returns a figure of the outcomes or the response times of some requests.
func (l *targetLog) ofResponses(t generate.Threshold, requests []*Request) bounds {
	var shortest, longest []float64
	n, errors, renewals := float64(len(requests)), 0.0, 0.0
	for _, r := range requests {
		if r.Outcome != stats.OK {
			errors++
		}
		if r.EndsSession {
			renewals++
		}
		if r.Status == 0 && r.Takes+r.Unread < time.Second && r.Outcome != stats.Interrupted {
			continue // A failure without a response has no response time if the worker sees it quickly.
		}
		// The worker's own delays may raise a response time only up to a bound: send_lag_p99 (MaxDelay) before the
		// request, and about a window after the response.
		own := r.Takes
		seen := r.Takes + min(r.Late, l.file.MaxDelay) + min(r.Unread, l.file.Window+100*time.Millisecond)
		// The time of a step counts from its send.
		if r.Late <= l.file.MaxDelay && t.Step == "" && t.Team == "" {
			own += r.Late
		}
		shortest, longest = append(shortest, own.Seconds()*1000), append(longest, seen.Seconds()*1000)
	}
	switch kind := t.Figure.Kind; {
	case n == 0:
		return unmeasured
	case kind == threshold.Errors:
		return bounds{errors, errors}
	case kind == threshold.ErrorRate:
		return bounds{errors / n, errors / n}
	case kind == threshold.SuccessRate:
		return bounds{(n - errors) / n, (n - errors) / n}
	case kind == threshold.Renewals:
		return bounds{renewals, renewals}
	case kind == threshold.RenewalRate:
		return bounds{renewals / n, renewals / n}
	case len(longest) == 0:
		return unmeasured
	}
	return bounds{
		float64(timeOf(t.Figure, shortest) * (1 - 2*stats.RelativeError)),
		float64(timeOf(t.Figure, longest) * (1 + 2*stats.RelativeError)),
	}
}

// timesOutAtLimit reports whether the quantile of a threshold is a timeout that has reached the limit. Such a threshold
// must not hold, although the limit is within the error of the quantile.
func (l *targetLog) timesOutAtLimit(t generate.Threshold, requests []*Request) bool {
	operator, limit := t.Bound()
	if t.Figure.Kind != threshold.Quantile || operator != "<" || len(requests) == 0 {
		return false
	}
	times := make([]float64, len(requests))
	for i, r := range requests {
		if r.Outcome == stats.Unknown && r.Takes == l.file.RequestTimeout() && !r.IsInterrupted {
			times[i] = float64(r.Takes.Milliseconds())
		}
	}
	return timeOf(t.Figure, times) >= limit
}

// timeOf returns the mean of some times, or their quantile by the nearest rank.
func timeOf(figure generate.Figure, times []float64) (mean float64) {
	if figure.Kind == threshold.Quantile {
		slices.Sort(times)
		return times[max(int(math.Ceil(figure.Quantile*float64(len(times)))), 1)-1]
	}
	for _, took := range times {
		mean += took / float64(len(times))
	}
	return mean
}

// span returns for how many seconds the load of a threshold was due after the warm-up. That is the length of its plan,
// unless the job is cut short or its users have a number of iterations. With tail, it may include the time that the
// last iterations need to finish.
func (l *targetLog) span(t generate.Threshold, tail bool) (longest bounds) {
	const onTime = time.Second  // A worker that starts this much after the others is not late.
	ends := map[string]bounds{} // by workflow, including the workflows that it waits for
	covered := l.covered(t)
	slices.SortStableFunc(covered, func(a, b protocol.WorkflowSpec) int { return l.depth(&a) - l.depth(&b) })
	for _, w := range covered {
		low, high := w.Plan.Duration, w.Plan.Duration
		if !l.isCompleted || w.Plan.Iterations > 0 {
			low = 0
		}
		hasTail := tail && len(l.file.Steps) > 0
		for _, r := range l.requests {
			if r.Stream.Workflow == w.Name && r.IsFirst {
				low = max(low, r.Planned-l.file.Window)
			}
			if r.Stream.Workflow == w.Name && hasTail {
				high = max(high, r.Planned+r.Late+w.Target.Timeout+l.file.Window+onTime)
			}
		}
		before := ends[cmp.Or(append(w.After, "")...)]
		end := bounds{
			before.low + max(low-l.warmUp(&w), 0).Seconds(), before.high + max(high-l.warmUp(&w), 0).Seconds(),
		}
		ends[w.Name], longest = end, bounds{max(longest.low, end.low), max(longest.high, end.high)}
	}
	// The workflow "twin" may begin with a stage without load, of the length TwinWaits. That stage does not count if
	// "twin" is the only workflow.
	if len(covered) == 1 && covered[0].Name == "twin" {
		idle := max(l.file.TwinWaits-l.warmUp(&covered[0]), 0).Seconds()
		return bounds{max(longest.low-idle, 0), longest.high - idle}
	}
	return longest
}

// depth returns how many workflows run before a workflow.
func (l *targetLog) depth(w *protocol.WorkflowSpec) int {
	i := slices.IndexFunc(l.workflows, func(o protocol.WorkflowSpec) bool { return slices.Contains(w.After, o.Name) })
	if i < 0 {
		return 0
	}
	return 1 + l.depth(&l.workflows[i])
}

// sentShare returns the fraction of a threshold's planned load that was sent after the warm-up. Load is counted in
// arrivals, or in user-seconds for users who have no number of iterations. With byTime, it is counted in user-seconds
// for all users. With lessIdle, the time in which users have stood still is not sent.
func (l *targetLog) sentShare(t generate.Threshold, byTime, lessIdle bool) bounds {
	var planned float64
	var sent bounds
	for _, w := range l.covered(t) {
		if byTime {
			w.Plan.Iterations = 0
		}
		parts, _ := w.Plan.Split(slices.Repeat([]uint32{1}, len(l.file.Datacenters))) // the weights are valid
		for i, dc := range l.file.Datacenters {
			if cmp.Or(t.Datacenter, dc) == dc {
				due, ran := l.loadOf(&w, parts[i], dc)
				if lessIdle && parts[i].Uncounted() {
					idle := l.idleOf(&w, dc, 0)
					ran = bounds{max(ran.low-idle.high, 0), min(ran.high, due) - idle.low}
				}
				if !w.Plan.Changed() { // A worker that follows a pause late sends more than the plan has.
					ran.high = min(ran.high, due)
				}
				planned += due
				sent = bounds{sent.low + min(ran.low, due), sent.high + ran.high}
			}
		}
	}
	if planned == 0 {
		return bounds{0, 1}
	}
	// An arrival that is not started counts when its worker notices that, which may be just after the warm-up.
	noticed := min(l.counts.NotSent[stats.NotStarted], uint64(len(l.attempts)))
	return bounds{sent.low / (planned + float64(noticed)), min(sent.high/planned, 1)}
}

// loadOf returns the load that a datacenter's part of a plan has after the warm-up, and how much of it has run.
func (l *targetLog) loadOf(w *protocol.WorkflowSpec, part load.Plan, dc string) (planned float64, ran bounds) {
	steps := generate.Steps(&w.Target)
	// The users of a crashed worker may have paused for this long.
	unnoticed := max(2*time.Second, w.Plan.Pause+w.Plan.Spread.Width+steps[len(steps)-1].Pause)
	warmUp := l.warmUp(w)
	switch {
	case part.Uncounted(): // users without a number of iterations
		planned = userSeconds(part, warmUp, part.Duration)
	case part.Closed:
		planned = float64(part.Arrivals())
	default:
		planned = float64(part.Rest(warmUp)) // the arrivals that are due after the warm-up
	}
	for _, e := range l.attempts {
		if e.Stream.Workflow != w.Name || e.Stream.Datacenter != dc {
			continue
		}
		if from := max(e.From, warmUp); part.Uncounted() {
			e.Plan.Changes = part.Changes
			ran.low += userSeconds(e.Plan, from, e.Until)
			ran.high += userSeconds(e.Plan, max(e.From-unnoticed, warmUp), e.Until+unnoticed)
			continue
		}
		for _, r := range e.Requests {
			switch {
			case !r.IsFirst, r.Outcome == stats.NotSent:
			case r.Planned >= warmUp:
				ran = bounds{ran.low + 1, ran.high + 1}
			case part.Closed:
				planned--
			}
		}
	}
	return planned, ran
}

// idleOf returns the user-seconds after the warm-up in which the users of a workflow in a datacenter have stood still,
// in stalls beyond least. Its low end leaves out what a worker may miss; see docs/testing/limits.md.
func (l *targetLog) idleOf(w *protocol.WorkflowSpec, dc string, least time.Duration) (sum bounds) {
	unnoticed := 135 * time.Millisecond
	if l.file.Window > 250*time.Millisecond {
		unnoticed = 1105 * time.Millisecond
	}
	for _, e := range l.attempts {
		if e.Stream.Workflow != w.Name || e.Stream.Datacenter != dc || !e.Plan.Uncounted() {
			continue
		}
		e.Plan.Changes = w.Plan.Changes
		within := func(from, until time.Duration) float64 { return userSeconds(e.Plan, max(from, l.warmUp(w)), until) }
		for _, idle := range e.Idle {
			sum.high += within(idle.From, idle.Until)
			if d := idle.For - unnoticed; min(d, idle.From+d-l.warmUp(w)) > least {
				sum.low += min(within(idle.From, idle.From+d), within(idle.Until-d, idle.Until))
			}
		}
	}
	return sum
}

// userSeconds returns the sum of the times for which the users of a plan run between two of the plan's times.
func userSeconds(plan load.Plan, from, until time.Duration) (sum float64) {
	var begins time.Duration
	for _, s := range plan.Stages { // The stages of a JobFile have no ramps.
		stage := plan
		stage.Stages = []load.Stage{s}
		after := func(at time.Duration) time.Duration { return max(min(until, begins+s.For)-max(from, begins, at), 0) }
		length := after(0)
		for _, c := range plan.Changes { // A pause takes away the rest of the stage, and its end gives that back.
			length += map[load.Action]time.Duration{load.Pause: -1, load.Resume: 1}[c.Action] * after(c.At)
		}
		sum += float64(float64(stage.Users()) * length.Seconds())
		begins += s.For
	}
	return sum
}
