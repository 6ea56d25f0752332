package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// checkResults compares every result that a client has received, of a job or of its workflows, with what the engines
// have really sent. countsAtEnd reduces counts to those that an engine records. A job is observed if the model sees all
// its load, and a run is calm if it has no faults. The Books of a result compare the planned arrivals with what was
// counted (Applied).
func (j *job) checkResults() (first error) {
	for _, r := range j.results() {
		if err := j.checkResult(r.value); err != nil {
			first = earliest(first, wrap(fmt.Sprintf("result %d", r.value.Revision), r.arrivedIn.blame(err)))
		}
	}
	for _, f := range j.followers {
		for i := range f.workflows {
			r := &f.workflows[i].value
			if err := cmp.Or(j.checkWorkflow(r), j.checkElapsed(*f.workflows[i])); err != nil {
				where := fmt.Sprintf("result %d of workflow %s", r.Revision, r.Workflow)
				first = earliest(first, wrap(where, f.workflows[i].arrivedIn.blame(err)))
			}
		}
		first = earliest(first, wrap("the session of "+f.by.name, earliest(checkSession(f), j.checkWindows(f))))
	}
	return first
}

func (j *job) checkResult(r *protocol.JobResult) error {
	err := cmp.Or(equal("its job", r.Job, j.id), equal("its name", r.Name, j.spec.Name),
		equal("accept_lost", r.AcceptLost, j.spec.AcceptLost),
		checkHasCauses(r.Causes, r.Books.Sum.Applied), j.checkBooks(r), j.checkState(r), j.checkMessage(r),
		j.checkSecrets(r), j.checkMeasured(r), j.checkCause(r))
	if end := j.finalStatus().value; end != nil {
		err = cmp.Or(err, equal("its state", r.State, end.State), equal("its message", r.Message, end.Message),
			equal("its duration", r.Elapsed, end.Elapsed),
			equal("its extension", r.Extended, end.Deadline-j.deadline()))
	}
	if err != nil {
		return err
	}
	var totals, requests stats.Counts
	for i := range r.Workflows {
		w := &r.Workflows[i]
		err := cmp.Or(equal("its name", w.Workflow, j.spec.Workflows[i].Name), j.checkWorkflow(w),
			j.checkWhole(r, w), checkLostAll(r, w))
		if err != nil {
			return wrap("workflow "+w.Workflow, err)
		}
		totals, _ = totals.Add(w.Totals)
		requests, _ = requests.Add(w.InRequests().Counts)
	}
	err = cmp.Or(equal("the sum of its workflows", totals, r.Books.Sum.Applied),
		equal("the sum of its workflows' requests", countsAtEnd(requests), countsAtEnd(r.InRequests().Counts)))
	if !j.isObserved() || err != nil {
		return err
	}
	received := sum(j.attempts)
	if j.undisturbed || j.faults.losesNothing() && r.Books.Sum.Open == 0 {
		err = equal("what it counts", countsAtEnd(totals), countsAtEnd(received.Counts))
	}
	if countsAtEnd(totals) != countsAtEnd(received.Counts) {
		return err // some requests were lost, or are in no revision yet
	}
	return cmp.Or(sameCauses(r.Causes, received.Causes), samePhases(r.Measures.Phases, received.Measures.Phases),
		sameTimes("latency", &r.Measures.Latency, &received.Measures.Latency),
		sameTimes("service time", &r.Measures.Service, &received.Measures.Service),
		sameTimes("send lag", &r.Measures.SendLag, &received.Measures.SendLag))
}

// checkMeasured requires that a result has measured totals, which leave out the warm-up, if and only if its job asked
// for them. Without a warm-up they must equal the job's totals, even if windows were lost.
func (j *job) checkMeasured(r *protocol.JobResult) error {
	if r.Measured == nil || !j.spec.Measure {
		return equal("it has totals after the warm-up", r.Measured != nil, j.spec.Measure)
	}
	var totals stats.Counts
	for i := range r.Measured.Parts {
		totals, _ = totals.Add(r.Measured.Parts[i].Tally.Counts)
	}
	if j.spec.WarmUp > 0 {
		return atMost("it, after the warm-up,", totals, r.Books.Sum.Applied)
	}
	return equal("what it counts after the warm-up", totals, r.Books.Sum.Applied)
}

// checkBooks checks the accounting of a result: each arrival of the plan, with its changes, is in it once.
func (j *job) checkBooks(r *protocol.JobResult) error {
	total, planned := &r.Books.Sum, uint64(0)
	for _, l := range r.Books.Lines {
		planned += l.Planned
		accounted := l.Applied.Planned() + l.Refused.Planned() + l.WorkerLost + l.NotRun + l.Unknown + l.Missing
		if err := equal("what is accounted for", accounted, l.Planned+l.Excess); err != nil {
			return wrap(fmt.Sprintf("shard %d of %s in %s", l.Shard, l.Workflow, l.Datacenter), err)
		}
		ran := slices.ContainsFunc(j.attemptsOf(l.Workflow, l.Datacenter), func(a *attempt) bool {
			return a.Stream.Shard == l.Shard
		})
		if len(j.changes) == 0 && (l.Excess > 0 && j.isObserved() || l.NotRun > 0 && ran) {
			return fmt.Errorf("shard %d of %s in %s has %d arrivals in excess, and %d that were not run",
				l.Shard, l.Workflow, l.Datacenter, l.Excess, l.NotRun)
		}
		if j.faults.isFaultFree() && !ran && l.Missing > 0 && l.Open == 0 {
			return fmt.Errorf("%d arrivals of %s are missing in %s, where it never ran", l.Missing, l.Workflow,
				l.Datacenter)
		}
	}
	err := cmp.Or(equal("what its shards plan", planned, total.Planned),
		equal("what it plans", r.Planned, total.Planned))
	end := j.finalStatus().value
	if err != nil || end == nil && len(j.changes) > 0 {
		return err
	}
	var changes []protocol.WorkflowChange
	if end != nil {
		changes = end.Changes
	}
	want, _ := j.planned(changes)
	switch {
	case want == 0:
		return nil // the number of arrivals depends on the target's speed
	case len(changes) == 0 || j.faults.isFaultFree() && total.Open == 0:
		return equal("what it plans", r.Planned, want)
	case r.State == protocol.JobCompleted && j.changesArrive:
		err = equal("what is missing or was not run", total.Missing+total.NotRun, 0)
	}
	return cmp.Or(err, checkRange("what it plans", r.Planned, want, math.MaxUint64)) // a worker may have missed a pause
}

// planned returns how many arrivals a job has with some changes, and how many requests if all succeed. Each is 0 if
// it depends on the target.
func (j *job) planned(changes []protocol.WorkflowChange) (arrivals, requests uint64) {
	repeats := false // Some users repeat a step at intervals, so the number of requests depends on time.
	for _, w := range j.spec.Workflows {
		w.Plan.Changes = changesOf(changes, w.Name)
		if w.Plan.Closed && w.Plan.Iterations == 0 {
			return 0, 0
		}
		n := w.Plan.Arrivals()
		arrivals, requests = arrivals+n, requests+plannedRequests(&w, n)
		repeats = repeats || slices.ContainsFunc(stepsOf(&w.Target), func(s load.Step) bool { return s.Every > 0 })
	}
	if repeats {
		return arrivals, 0
	}
	return arrivals, requests
}

// checkState requires that the state of a job follows from how its workflows ended.
func (j *job) checkState(r *protocol.JobResult) error {
	ends := map[protocol.EndState]int{}
	for i := range r.Workflows {
		ends[r.Workflows[i].State]++
	}
	want := []protocol.JobState{protocol.JobFailed}
	switch {
	case r.State == protocol.JobCancelled,
		r.State == protocol.JobFailed && j.spec.LostWorkers == protocol.LostFail && len(r.Lost) > 0:
		want[0] = r.State
	case ends[protocol.EndCompleted] == len(r.Workflows):
		return equal("its state", r.State, protocol.JobCompleted)
	case ends[protocol.EndCompleted]+ends[protocol.EndStopped] > 0:
		want[0] = protocol.JobPartial
	case ends[protocol.EndFailed] == 0 && j.faults.isFaultFree():
		want[0] = protocol.JobTimeout
	case ends[protocol.EndFailed] == 0:
		want = append(want, protocol.JobTimeout)
	}
	if !slices.Contains(want, r.State) {
		return fmt.Errorf("it is %v, must be one of %v: its workflows ended %v", r.State, want, ends)
	}
	if r.Message == "" {
		return fmt.Errorf("it is %v, and does not say why", r.State)
	}
	return nil
}

// checkWorkflow checks the result of a workflow by itself.
func (j *job) checkWorkflow(r *protocol.WorkflowResult) error {
	var names, missing []string
	var totals stats.Counts
	for _, d := range r.Datacenters {
		names = append(names, d.Datacenter)
		totals, _ = totals.Add(d.Totals)
		if !d.Whole && r.State != protocol.EndSkipped {
			missing = append(missing, d.Datacenter)
		}
		if r.State == protocol.EndCompleted &&
			(!d.Whole || d.State == protocol.EndFailed || d.State == protocol.EndLost) {
			return fmt.Errorf("it is COMPLETED, and its datacenter is %+v", d)
		}
		if d.Datacenter == topo.Rogue { // a Byzantine manager, whose load the model does not see
			continue
		}
		received := sum(j.attemptsOf(r.Workflow, d.Datacenter))
		requests, _ := r.RequestsIn(d.Datacenter)
		err := cmp.Or(atMost("it", d.Totals, received.Counts), checkHasCauses(r.CausesIn(d.Datacenter), d.Totals))
		if err == nil && hasAllArrivals(d.Totals, j.attemptsOf(r.Workflow, d.Datacenter)) {
			err = cmp.Or(sameCauses(r.CausesIn(d.Datacenter), received.Causes),
				equal("what it counts in requests", countsAtEnd(requests), countsAtEnd(received.InRequests().Counts)))
		}
		if err != nil {
			return wrap(d.Datacenter, err)
		}
	}
	err := cmp.Or(equal("its job", r.Job, j.id), sameList("the list of missing datacenters", r.Missing, missing),
		equal("the sum of its datacenters", totals, r.Totals), checkHasCauses(r.Causes, r.Totals))
	if want, sure := j.datacentersOf(); sure {
		err = cmp.Or(err, sameList("the list of datacenters", names, want))
	}
	received := sum(j.attemptsOf(r.Workflow, ""))
	countsAll := j.isObserved() && hasAllArrivals(r.Totals, j.attemptsOf(r.Workflow, ""))
	if err = cmp.Or(err, j.checkExamples(r, countsAll)); err != nil || !countsAll {
		return err
	}
	requests, want := r.InRequests(), received.InRequests()
	return cmp.Or(sameCauses(r.Causes, received.Causes), sameTimes("latency", &r.Latency, &received.Measures.Latency),
		sameTimes("latency of requests", &requests.Measures.Latency, &want.Measures.Latency),
		sameTimes("active time", &requests.Active, &want.Active), sameSteps(r.Steps, received.Steps))
}

// checkWhole checks each datacenter that a result marks as Whole (its result and all its statistics have arrived) and
// that has lost no attempt. Its totals must match what its engines sent, and it may have failed only if an engine has.
func (j *job) checkWhole(job *protocol.JobResult, r *protocol.WorkflowResult) error {
	for _, d := range r.Datacenters {
		lost := slices.ContainsFunc(job.Lost, func(l protocol.LostStream) bool {
			return l.Stream.Workflow == r.Workflow && l.Stream.Datacenter == d.Datacenter
		})
		if !d.Whole || lost || d.Datacenter == topo.Rogue {
			continue
		}
		attempts := j.attemptsOf(r.Workflow, d.Datacenter)
		if err := equal("what it counts", countsAtEnd(d.Totals), countsAtEnd(sum(attempts).Counts)); err != nil {
			return wrap(d.Datacenter+", which is whole", err)
		}
		if !slices.ContainsFunc(attempts, func(a *attempt) bool { return a.err != nil }) &&
			d.State == protocol.EndFailed {
			return fmt.Errorf("%s has failed with %q, and none of its engines has", d.Datacenter, d.Error)
		}
	}
	return nil
}

// checkSession requires that the results and the status that a session keeps (Session.Books) are at least as new as any
// that it has delivered to its subscriber.
func checkSession(f *follower) error {
	books := f.session.Books()
	for _, r := range f.workflows {
		if kept := books.Result[r.value.Workflow].Revision; kept < r.value.Revision {
			return fmt.Errorf("it has revision %d of workflow %s, after %d", kept, r.value.Workflow, r.value.Revision)
		}
	}
	for _, r := range f.results {
		if books.Final == nil || books.Final.Revision < r.value.Revision {
			return fmt.Errorf("it lacks revision %d of the result", r.value.Revision)
		}
	}
	if n := len(f.statuses); n > 0 && books.Status.Elapsed < f.statuses[n-1].value.Elapsed {
		return fmt.Errorf("it has the status after %v, not that after %v", books.Status.Elapsed,
			f.statuses[n-1].value.Elapsed)
	}
	return nil
}

// checkWindows requires that a request is counted in the window of the time in which it ended.
func (j *job) checkWindows(f *follower) error {
	if !j.faults.isFaultFree() {
		return nil
	}
	config := cmp.Or(j.spec.Windows, j.gate.Windows)
	for _, push := range f.windows {
		for _, w := range push.value {
			from := config.Start(w.K).Sub(j.faults.epoch)
			for _, p := range w.Parts {
				origin, ended := timeSpanOf(j.attemptsOf(p.Workflow, p.Datacenter))
				if p.Tally.Counts.Sent() > 0 &&
					(from+config.Size < origin || j.faults.netElapsed(min(ended, from), from) > maxLag) {
					return push.arrivedIn.blame(fmt.Errorf(
						"the window at +%v has requests of %s in %s, which ran from +%v to +%v",
						from, p.Workflow, p.Datacenter, origin, ended))
				}
			}
		}
	}
	return nil
}

// CheckSoFar compares Session.ResultSoFar of an unfinished job with the status and the windows that the session has
// received.
func (m *Model) CheckSoFar(session *client.Session) {
	books, r := session.Books(), session.ResultSoFar()
	if books.Final != nil || m.faults.world == nil {
		return
	}
	status, windowed := &books.Status, books.Windowed()
	requests, _, _ := status.InRequests()
	err := cmp.Or(equal("its state", r.State, status.State),
		equal("what it counts", r.Books.Sum.Applied, status.Totals),
		equal("what it plans", r.Planned, status.Planned), equal("its duration", r.Elapsed, status.Elapsed),
		equal("what is unknown", r.Books.Sum.Unknown, status.Planned-min(status.Planned, status.Totals.Planned())),
		equal("the number of workflows", len(r.Workflows), len(status.Workflows)),
		// The Books are balanced only if each planned arrival is accounted for.
		equal("whether it is balanced", r.Books.Balanced(), false), equal("its message", r.Message, status.Message),
		sameCauses(r.Causes, status.Causes), equal("its requests", r.InRequests().Counts, requests))
	if len(books.Gaps) == 0 && len(books.Windows()) < 200 { // the session merges its first windows into a sum
		var totals stats.Counts
		for i := range r.Workflows {
			totals, _ = totals.Add(r.Workflows[i].Totals)
		}
		err = cmp.Or(err, equal("the number of its latencies", r.Measures.Latency.Count(), windowed.Measured()))
		if len(books.Result) == 0 && len(r.Workflows) > 0 {
			err = cmp.Or(err, equal("the sum of its workflows", totals, windowed))
		}
	}
	m.locked(func() { m.violation = cmp.Or(m.violation, wrap("the result so far of job "+session.Job(), err)) })
}

// checkHasCauses returns an error if a request in counts has no cause.
func checkHasCauses(causes stats.Causes, counts stats.Counts) error {
	if n := causes.Missing(counts); n > 0 {
		return fmt.Errorf("it counts (%v), but %d of these requests have no cause in %v", counts, n, causes)
	}
	return nil
}

// sameCauses compares two sets of causes, ignoring their examples and the order in which they arrived.
func sameCauses(got, want stats.Causes) error {
	inOrder := func(causes stats.Causes) stats.Causes {
		out := slices.Clone(causes)
		for i := range out {
			out[i].Example = ""
		}
		slices.SortFunc(out, func(a, b stats.Cause) int {
			return cmp.Or(cmp.Compare(a.Outcome, b.Outcome), cmp.Compare(a.Status, b.Status),
				cmp.Compare(a.Name, b.Name))
		})
		return out
	}
	return sameList("the list of causes", inOrder(got), inOrder(want))
}

func sameTimes(what string, got, want *stats.Sketch) error {
	return cmp.Or(equal("the number of samples of its "+what, got.Count(), want.Count()),
		equal("its highest "+what, got.Max(), want.Max()), equal("its mean "+what, got.Mean(), want.Mean()))
}

func samePhases(got, want *stats.PhaseTimes) error {
	got, want = cmp.Or(got, &stats.PhaseTimes{}), cmp.Or(want, &stats.PhaseTimes{})
	return cmp.Or(sameTimes("time of lookups", &got.Lookup, &want.Lookup),
		sameTimes("time to connect", &got.Connect, &want.Connect), sameTimes("time of TLS", &got.TLS, &want.TLS),
		sameTimes("time to the first byte", &got.FirstByte, &want.FirstByte),
		sameTimes("time of transfers", &got.Transfer, &want.Transfer))
}

func sameSteps(got, want stats.Steps) error {
	counts := func(steps stats.Steps) (all []string) {
		for i := range steps {
			all = append(all, fmt.Sprintf("%s (%v)", steps[i].Name, steps[i].Counts))
		}
		slices.Sort(all)
		return all
	}
	return sameList("the list of steps", counts(got), counts(want))
}
