package outcome

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// Verdict returns an exit code for a result in a word or two.
func Verdict(code int) string {
	switch code {
	case exitcode.OK, exitcode.NotWritten:
		return "passed"
	case exitcode.Incomplete:
		return "incomplete"
	case exitcode.Cancelled:
		return "cancelled"
	case exitcode.Unreliable:
		return "no verdict"
	}
	return "failed"
}

// ExitCode returns the exit code for the result. An incomplete result is reported as such whatever its thresholds
// are, because the missing load could change them.
func (e *Ending) ExitCode() int {
	if e.Highest != nil {
		return e.highestCode()
	}
	r := e.Result
	partial := r.State == protocol.JobPartial
	ran := r.Books.Sum.Applied.Sent()+r.Books.Sum.Unknown > 0
	lost := func(v results.Threshold) bool { return v.Crossed && v.Name == workerLost }
	aborted := e.Aborted != nil && r.State == protocol.JobCancelled
	abortedInDoubt := func(v results.Threshold) bool { return v.Undecided && v.Condition() == e.Aborted.Condition() }
	switch {
	case aborted && !e.nothingSucceeded() && slices.ContainsFunc(e.Thresholds, byGenerator),
		aborted && slices.ContainsFunc(e.Thresholds, abortedInDoubt):
		return exitcode.Unreliable
	case aborted:
		return exitcode.Failed
	case e.Unguarded && r.State == protocol.JobCancelled:
		return exitcode.Incomplete
	case r.State == protocol.JobCancelled, e.Interrupted && !r.State.Terminal():
		return exitcode.Cancelled
	case !r.State.Terminal():
		return exitcode.Incomplete
	case ran && !r.AcceptLost && (r.Books.Incomplete(partial) || slices.ContainsFunc(e.Thresholds, lost)),
		ran && !r.AcceptLost && e.lostVerdict:
		return exitcode.Incomplete
	case r.State != protocol.JobCompleted && !(partial && r.AcceptLost):
		if (r.State == protocol.JobTimeout || wasCutShort(r)) && !e.blamesTarget() {
			return exitcode.Incomplete
		}
		return exitcode.Failed
	case e.nothingSucceeded() && r.Books.Sum.Applied.Sent() > 0:
		return exitcode.Failed
	case slices.ContainsFunc(e.Thresholds, byGenerator):
		return exitcode.Unreliable
	case e.nothingSucceeded(), slices.ContainsFunc(e.Thresholds, func(t results.Threshold) bool {
		return t.Crossed && !t.Accepted && !t.Undecided
	}):
		return exitcode.Failed
	case e.lostVerdict:
		return exitcode.Incomplete
	case slices.ContainsFunc(e.Thresholds, func(t results.Threshold) bool { return t.Undecided }):
		return exitcode.Unreliable
	}
	return exitcode.OK
}

// blamesTarget reports whether the measurements show a failure of the target, although load is missing. A missed
// deadline alone does not show that: an outage of windtunnel's own nodes may be the cause, and may not be recorded.
func (e *Ending) blamesTarget() bool {
	allFailed := e.nothingSucceeded() && sumOf(e.Result).Applied.Errors() > 0
	return allFailed || e.responsesCrossed && !slices.ContainsFunc(e.Thresholds, byGenerator)
}

// wasCutShort reports whether a job has failed only because of the cluster: its datacenters have stopped its load
// before the end of the plan, as a manager does that has given the job up, or have lost all its workers. The latter
// costs no request if the job is paused.
func wasCutShort(r *protocol.JobResult) bool {
	wasStopped, wasLost := r.Books.Sum.Applied.NotSent[stats.Cancelled] > 0, len(r.Lost) > 0 && !r.AcceptLost
	hasWorkers := func(dc protocol.DatacenterEnd) bool { return dc.State != protocol.EndLost }
	return r.State == protocol.JobFailed && !slices.ContainsFunc(r.Workflows, func(w protocol.WorkflowResult) bool {
		isExplained := w.State == protocol.EndSkipped || wasStopped && w.State == protocol.EndLost ||
			wasLost && len(w.Datacenters) > 0 && !slices.ContainsFunc(w.Datacenters, hasWorkers)
		return !isExplained
	}) && (wasStopped || wasLost)
}

// outageOf returns the first outage of the cluster that may have cost a job its time, if its time has run out.
func outageOf(r *protocol.JobResult) incident.Kind {
	if r.Incident == nil || r.State != protocol.JobTimeout {
		return ""
	}
	outages := []incident.Kind{
		incident.GateReplaced, incident.GateStalled, incident.LedgerFailed, incident.ManagerRestarted,
		incident.ManagerReplaced, incident.ManagerSilent, incident.WorkerSilent, incident.WorkerCutOff,
	}
	for _, event := range r.Incident.Events {
		if slices.Contains(outages, event.Kind) {
			return event.Kind
		}
	}
	return ""
}

// byGenerator reports whether a threshold was crossed because of the load generator. Then the other figures say little
// about the target.
func byGenerator(t results.Threshold) bool {
	return t.Crossed && (t.Name == sendLag || t.Name == noResources)
}

// nothingSucceeded reports whether no request has succeeded, or all have failed after the warm-up.
func (e *Ending) nothingSucceeded() bool {
	if m := e.Result.Measured; m != nil && m.WarmUp == e.WarmUp && !m.Inexact {
		if n := series.MeasuredBy(m).Of("", "").Counts; n.OK == 0 && n.Errors() > 0 {
			return true
		}
	}
	return e.Result.Planned > 0 && sumOf(e.Result).Applied.OK == 0
}
