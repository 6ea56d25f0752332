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

// Thresholds with an exit code of their own.
const (
	workerLost  = "worker_lost"
	sendLag     = "send_lag_p99"
	noResources = "no_resources"
	unwindowed  = "unwindowed"
)

// Judge compares a result with its thresholds. course, the job's time series, supplies the figures that r lacks.
func Judge(r *protocol.JobResult, t threshold.Set, course *series.Recorder) []results.Threshold {
	delay := &r.Measures.SendLag
	if m := r.Measured; m != nil && m.WarmUp == t.WarmUp && !m.Inexact {
		delay = &series.MeasuredBy(m).Of("", "").Measures.SendLag
	}
	all := shares(r, t, delay.Quantile(0.99))
	for i := range all {
		l := &all[i]
		l.Default = !t.Stated[l.Name]
		l.Accepted = l.Crossed && l.Default && l.Name == workerLost && r.AcceptLost
		l.Undecided = l.Crossed && l.Name == unwindowed
	}
	if len(t.Conditions) == 0 {
		return all
	}
	known := evidenceOf(r, t.WarmUp, course)
	for i := range t.Conditions {
		all = append(all, known.judge(&t.Conditions[i]))
	}
	return all
}

// Judge compares the result with the job's thresholds.
func (e *Ending) Judge(t threshold.Set) {
	e.Thresholds = Judge(e.Result, t, e.Course)
	for i, final := range e.Thresholds {
		if e.Aborted != nil && final.Condition() == e.Aborted.Condition() {
			e.Thresholds[i] = e.judgeAbort(t, final)
		}
	}
	e.doubtGenerator(t)
	e.doubtLostLoad(t)
	e.responsesCrossed = slices.ContainsFunc(e.Thresholds, func(v results.Threshold) bool {
		isOfResponses := v.Name == "failed" || slices.ContainsFunc(t.Conditions, func(c threshold.Condition) bool {
			return c.Name == v.Name && !c.CountsLoad()
		})
		return isOfResponses && v.Crossed && !v.Undecided && !v.Unmeasured
	})
}

// judgeAbort returns the threshold that aborted the job. It keeps its figure and stays crossed, even if final, the
// same threshold judged by the result, holds. It is then undecided if some results arrived late: their absence may have
// caused the abort. Only a result with all requests is known to be newer than the totals of the abort.
func (e *Ending) judgeAbort(t threshold.Set, final results.Threshold) results.Threshold {
	aborted, sum := *e.Aborted, &e.Result.Books.Sum
	wereLate := e.Result.LateEntries > 0 || e.ByInterim
	switch {
	case !e.Result.State.Terminal():
		aborted.Meaning = "no result has come: this figure is from the abort, and the others may be older"
	case !wereLate, final.Crossed && !final.Undecided, e.stillHung(t):
	case sum.Unknown > 0, sum.Uncounted, sum.Missing > 0, sum.Refused.Sent() > 0:
		aborted.Undecided = true
		aborted.Meaning = "results were late at the abort, and the result lacks some requests, " +
			"so it cannot confirm the figure"
	default:
		aborted.Undecided = true
		aborted.Meaning = "results were late at the abort, and with them the figure is " + final.Seen
	}
	return aborted
}

// stillHung reports whether hanging requests have aborted the job, and still break the threshold now that all late
// results are counted. The abort has interrupted these requests, so the final response times lack them.
func (e *Ending) stillHung(t threshold.Set) bool {
	return e.Aborted.InFlight && slices.ContainsFunc(t.Conditions, func(c threshold.Condition) bool {
		if c.Name != e.Aborted.Name || c.Bound != e.Aborted.Limit {
			return false
		}
		known := evidenceOf(e.Result, t.WarmUp, e.Course)
		f := figuresOf(&c, e.Course, known.measured, known.figures)
		f.waiting = *repeated(time.Duration(c.Limit*(1+2*stats.RelativeError)), f.counts.Interrupted)
		return known.exact && f.judgeSoFar(&c).InFlight
	})
}

// doubtGenerator marks a violated condition as undecided if delays of the load generator may have caused the violation.
func (e *Ending) doubtGenerator(t threshold.Set) {
	if len(t.Conditions) == 0 || e.nothingSucceeded() {
		return
	}
	known, judged := evidenceOf(e.Result, t.WarmUp, e.Course), e.Thresholds[len(e.Thresholds)-len(t.Conditions):]
	for i := range judged {
		if !judged[i].Crossed || judged[i].Undecided {
			continue
		}
		if doubt := known.generatorDoubt(&t.Conditions[i], t.SendLagP99); doubt != "" {
			judged[i].Meaning, judged[i].Undecided = doubt, true
		}
	}
}

// Measured returns what is known to have been measured after the warm-up.
func (e *Ending) Measured() *series.Measured {
	return evidenceOf(e.Result, e.WarmUp, e.Course).measured
}

// shares compares a result with the thresholds that every job has. delay is the p99 of the generator delay.
func shares(r *protocol.JobResult, t threshold.Set, delay time.Duration) []results.Threshold {
	sum, requests := &r.Books.Sum, sumOf(r)
	notSent := map[stats.Reason]uint64{}
	for reason, n := range sum.NotSentByReason() {
		notSent[reason] = n
	}
	lost := less(unsent(sum), cancelledBeforeStart(r, r.Books.Lines))
	whyLost := "too many requests were not sent: workers were lost, or never started them"
	if refused := sum.Refused.Sent(); refused > 0 { // Their responses are in no figure, and may hide any failure.
		lost, whyLost = lost+refused, "too many requests were not sent or not measured: workers were lost"
	}
	late := "too many results came too late for the live view"
	if r.State == protocol.JobTimeout {
		late = "the deadline ended the job before its last results had come: they are in the totals, but in no chart"
	}
	return []results.Threshold{
		share(r, unwindowed, t.Unwindowed, r.Unwindowed.Measured(), late),
		share(r, "not_started", t.NotStarted, notSent[stats.NotStarted],
			"too many requests were waiting for a response: others were not sent"),
		shareOfPlanned("failed", t.Failed, requests.Applied.Errors(), max(r.Planned, requests.Planned),
			"too many requests failed"),
		{
			Name: sendLag, Limit: t.SendLagP99.String(), Crossed: delay > t.SendLagP99,
			Seen:    delay.Round(10 * time.Microsecond).String(),
			Meaning: "the load generator was too slow: response times are unreliable",
		},
		share(r, workerLost, t.WorkerLost, lost, whyLost),
		share(r, noResources, t.NoResources, notSent[stats.NoResources],
			"the load generator had too few files, ports or memory: requests were not sent"),
	}
}

// share compares n arrivals, as a share of the planned ones, with a limit.
func share(r *protocol.JobResult, name string, limit float64, n uint64, meaning string) results.Threshold {
	return shareOfPlanned(name, limit, n, r.Planned, meaning)
}

func shareOfPlanned(name string, limit float64, n, planned uint64, meaning string) results.Threshold {
	seen := float64(n) / float64(max(planned, 1))
	return results.Threshold{
		Name: name, Limit: percent(limit), Crossed: seen > limit, Meaning: meaning,
		Seen: fmt.Sprintf("%s (%d of %d)", percent(seen), n, planned),
	}
}

func percent(share float64) string { return fmt.Sprintf("%.4g%%", share*100) }
