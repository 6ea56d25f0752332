package outcome

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// The thresholds that every job has.
const (
	failed           = "failed"
	notStarted       = "not_started"
	workerLost       = "worker_lost"
	sendLag          = "send_lag_p99"
	causeNoResources = "no_resources"
	unwindowed       = "unwindowed"
)

// Judge compares the result with the job's thresholds, and sets e.Thresholds. Each user-defined condition is judged on
// its part, the requests that it selects. The result's Books account for the planned arrivals, in one line for each
// shard and in their sum. e.Course is the job's time series.
func (e *Ending) Judge(t threshold.Set) {
	r := e.Result
	e.recognizeAbort(&t)
	_, delay := e.afterWarmUp(t.WarmUp)
	e.Thresholds, e.limitsErrors = shares(r, t, max(delay.Quantile(0.99), userDelay(&r.Books.Sum))), t.Stated[failed]
	for i := range e.Thresholds {
		// In a closed model, only the workers' reports tell how many requests were planned. Without them, the share of
		// failed requests is not known. Crossed means that a limit is exceeded, and Undecided that the target may not
		// be to blame, so there is no verdict.
		switch l := &e.Thresholds[i]; {
		case l.Name != failed || !l.Crossed:
		case e.hasUncountedUsers():
			l.Undecided, l.Cause = true, causeEnded
		case r.Books.Sum.Uncounted && !r.AcceptLost:
			l.Undecided, l.Cause = true, causeLost
		}
	}
	if len(t.Conditions) == 0 {
		return
	}
	known := evidenceOf(r, t.WarmUp, e.Course)
	for i := range t.Conditions {
		c := &t.Conditions[i]
		p := e.partOf(c, &t, known)
		judged := p.judge()
		if c.Default && judged.Unmeasured {
			continue // Unlike a stated threshold, the default also holds if there are no requests.
		}
		// inOtherSteps says that the condition's step has no figures, because it is counted only together with others.
		if t.WarmUp > 0 && judged.Unmeasured && !p.inOtherSteps {
			judged.Seen += " after the warm-up"
		}
		if judged.Unmeasured && !judged.Undecided && !p.inOtherSteps && r.State == protocol.JobCancelled {
			judged.Undecided, judged.Cause = true, causeEnded // The condition's requests may have been due later.
		}
		if t.WarmUp > 0 && !r.State.Terminal() {
			judged = results.Threshold{
				Name: c.Name, Limit: c.Bound, Seen: "not known", Crossed: true, Undecided: true, Cause: causeEnded,
				Meaning: "no result has come, and the time series may have requests of the warm-up", Default: c.Default,
			}
		}
		if whole := judged.Range; e.Aborted != nil && judged.Condition() == e.Aborted.Condition() {
			judged = e.abortOf(p)
			judged.Range = judged.Range.With(whole) // The load has continued for a moment after the abort.
		} else {
			p.applyLossLimit(&e.Thresholds[slices.IndexFunc(e.Thresholds, isWorkerLost)])
		}
		e.Thresholds = append(e.Thresholds, judged)
		e.limitsErrors = e.limitsErrors || c.Default || c.Selector == "" && c.CountsErrors()
	}
}

// abortOf returns the threshold that aborted the job, with its measured value (its figure) at the abort. If results
// were late or missing, or the load generator stalled, that figure may lack requests, so the final result must confirm
// it.
func (e *Ending) abortOf(p *part) results.Threshold {
	// A window of the time series may close early, before a workflow begins in it. An entry that then arrives within
	// ClosingTolerance does not count as late here, because the gate would otherwise have waited for it. ByInterim says
	// that the abort was caused by interim totals, which may lack the requests of some workers.
	aborted, wereLate := *e.Aborted, e.Result.Lateness.Max() > stats.DefaultConfig().ClosingTolerance || e.ByInterim
	if aborted.InFlight { // The abort has interrupted the hanging requests, so the final response times lack them.
		times := uniformSketch(time.Duration(p.condition.Limit*(1+2*stats.RelativeError)), p.Counts.Interrupted)
		times.Merge(p.Times)
		p.Times = times
	}
	// Keep only the counts of missing results: requests that were never sent do not make the figure incomplete.
	for i, l := range p.lines {
		p.lines[i] = stats.Line{
			Workflow: l.Workflow, Planned: l.Planned, Refused: l.Refused, Unknown: l.Unknown, Missing: l.Missing,
			Uncounted: l.Uncounted, UserTimeStalled: l.UserTimeStalled,
		}
	}
	isLacking := e.Result.State.Terminal() && slices.ContainsFunc(p.lines, func(l stats.Line) bool {
		return l.Refused.Sent()+l.Unknown+l.Missing > 0 || l.Uncounted
	})
	final := p.judge("refused_results", causeLost, causeLate, causeStall)
	switch {
	case isViolation(&final) && e.Result.State.Terminal(), !wereLate && !isLacking && final.Cause != causeStall:
	case !e.Result.State.Terminal():
		aborted.Undecided, aborted.Cause = true, causeEnded
		aborted.Meaning = "no result has come: this figure is from the abort, and the others may be stale"
	case final.Cause == causeStall:
		return final
	default:
		aborted.Undecided, aborted.Cause = true, causeLate
		aborted.Seen, aborted.Margin = aborted.Seen+" at the abort, "+final.Seen+" in the result", ""
		aborted.Meaning = "results were late or missing at the abort, and the result does not confirm it"
		if isLacking {
			aborted.Cause = causeLost
		}
	}
	return aborted
}

// Measured returns what is known to have been measured after the warm-up.
func (e *Ending) Measured() *series.Measured {
	return evidenceOf(e.Result, e.WarmUp, e.Course).measured
}

// shares compares a result with the thresholds that every job has. delay is the p99 of the generator delay. Refused
// results are those that the gate has not counted, because a lost worker has reported them too late.
func shares(r *protocol.JobResult, t threshold.Set, delay time.Duration) []results.Threshold {
	sum, requests := &r.Books.Sum, sumOf(r)
	lost := subOrZero(unsent(sum), neverDue(r, r.Books.Lines)) + sum.Refused.Sent()
	whyLost := "too many requests were not sent: workers were lost, or never started them"
	if sum.Refused.Sent() > 0 { // The responses to refused results are in no figure, and may hide any failure.
		whyLost = "too many requests were not sent or not measured: workers were lost"
	}
	late := "too many results came too late for the live view"
	if r.State == protocol.JobTimeout {
		late = "the deadline ended the job before its last results had come: they are in the totals, but in no chart"
	}
	errors := requests.Applied.Errors()
	if t.Failed < 1 { // The failures that a lost worker has reported too late count, as they do for a condition.
		errors += sum.Refused.Failed
	}
	planned := max(r.Planned, requests.Planned, requests.Applied.Sent())
	failures := func(n uint64) results.Threshold {
		return share(failed, t.Failed, n, planned, "too many requests failed")
	}
	all := []results.Threshold{
		share(unwindowed, t.Unwindowed, r.Unwindowed.Measured(), r.Planned, late),
		share(notStarted, t.NotStarted, sum.Applied.NotSent[stats.NotStarted], r.Planned,
			"too many requests were waiting for a response: others were not sent"),
		failures(errors),
		{
			Name: sendLag, Limit: t.SendLagP99.String(), Crossed: delay > t.SendLagP99,
			Seen:    delay.Round(10 * time.Microsecond).String(),
			Meaning: "the load generator was too slow: response times are unreliable",
		},
		// absenceIn returns for how long virtual users should have run but did not.
		lostShare(t.WorkerLost, lost, r.Planned, absenceIn(r, r.Books.Lines), whyLost),
		share(causeNoResources, t.NoResources, sum.Applied.NoResources, r.Planned,
			"the load generator had too few files, ports or memory: requests were not sent"),
	}
	// excused is the number of errors that a stall of the load generator may have caused.
	excused := uint64(stallOf(&r.Measures, requests.Applied.Unknown, t.SendLagP99, 0, 1).Excused)
	fewest := failures(subOrZero(errors, excused))
	for i := range all {
		l := &all[i]
		l.Default = !t.Stated[l.Name]
		l.Accepted = l.Crossed && l.Default && l.Name == workerLost && r.AcceptLost
		switch {
		case !l.Crossed:
		case l.Name == unwindowed:
			l.Undecided, l.Cause = true, causeLate
		case l.Name == failed && r.HasIterations() && !failures(requests.Applied.Errors()).Crossed:
			l.Undecided, l.Cause = true, "refused_results" // The refused iterations' requests are not counted.
		case delay > t.SendLagP99 && (l.Name == notStarted || l.Name == failed && !fewest.Crossed):
			l.Undecided, l.Cause = true, causeStall // After a stall, all requests that were due leave at once.
		}
	}
	return all
}

// share compares n arrivals, as a share of the planned arrivals, with a limit.
func share(name string, limit float64, n, planned uint64, meaning string) results.Threshold {
	seen := float64(n) / float64(max(planned, 1))
	return results.Threshold{
		Name: name, Limit: percent(limit), Crossed: seen > limit, Meaning: meaning,
		Seen: fmt.Sprintf("%s (%d of %d)", percent(seen), n, planned),
	}
}

func percent(share float64) string { return fmt.Sprintf("%.4g%%", share*100) }
