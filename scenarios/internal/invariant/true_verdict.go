package invariant

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/compare"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// trueVerdict compares each threshold of a load test, and the command's exit code, with the log of the requests that
// the simulated target has received. They must agree under any faults. A load test may end without a verdict only if a
// fault can have lost measurements, or the user has stopped it.
//
// The checks are methods of exit, which holds the command's result and what the run's faults excuse; see exit.go.
type trueVerdict struct{ audit *Audit }

// Name implements check.Invariant.
func (c *trueVerdict) Name() string { return TrueVerdict }

// Observe implements check.Invariant.
func (c *trueVerdict) Observe(check.Observation) error { return errIgnored }

// checkFrame records how much of the warm-up the workers are told to leave out of their measurements.
func (c *trueVerdict) checkFrame(e sim.Exchange, f *frame) error {
	if !e.Received && string(f.method) == protocol.MethodOpen {
		if open := bodyOf[protocol.Open](f); open.Measure != nil {
			*c.audit.warmUps.get(workflowKey{open.Job, open.Workflow}) = open.Measure.WarmUp
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *trueVerdict) End() error {
	for _, x := range c.audit.exits {
		seen := c.audit.targetLogOf(x.job, x.file)
		var err error
		for i, line := range x.conditions() {
			t := x.file.Thresholds[i]
			if wrong := x.checkLine(seen, t, seen.measured(t), &line); wrong != nil && err == nil {
				err = fmt.Errorf("for its %s, %w", figureInWords(t.Figure), wrong)
			}
		}
		err = errors.Join(err, x.checkDefault(seen), x.checkCode(seen), x.checkPauses(seen), x.checkCompared(seen))
		if err == nil && !c.audit.tookRareBranches() { // rare branches may lose windows, and delay anything
			err = errors.Join(x.checkDecided(seen), x.checkSeries(seen), x.checkClocks(seen), x.checkWarmUps(seen))
		}
		if err != nil {
			x.describe(c.audit.Run)
			// Findings are grouped by the words of their messages, ignoring numbers, so the exit code and the figure
			// are spelled out.
			code := x.document.ExitCode
			return fmt.Errorf("job %s has exit code %d, %s, but %w", x.job, code, codeInWords(code), err)
		}
	}
	return nil
}

func codeInWords(code int) string {
	words := map[int]string{exitcode.Incomplete: "incomplete", exitcode.Cancelled: "cancelled"}
	return cmp.Or(words[code], results.VerdictOf(code))
}

func figureInWords(f generate.Figure) string {
	name := [...]string{
		threshold.Quantile: "quantile", threshold.Mean: "mean", threshold.ErrorRate: "error rate",
		threshold.SuccessRate: "success rate", threshold.SentRate: "share of the planned requests",
		threshold.PerSecond: "rate per second", threshold.Errors: "number of errors",
		threshold.Requests: "number of requests", threshold.Renewals: "number of renewals",
		threshold.RenewalRate: "share of renewals",
	}[f.Kind]
	if f.OfIterations() {
		return name + " of iterations"
	}
	return name
}

func (a *Audit) tookRareBranches() bool {
	return a.World != nil && slices.ContainsFunc(a.World.RareBranches(), func(b sim.RareBranch) bool { return b.Taken })
}

// checkWarmUps requires that a dependent workflow gets the part of the job's warm-up that remains when it starts.
func (x *exit) checkWarmUps(seen *targetLog) error {
	for _, r := range seen.requests {
		// Late is the worker's delay before it has sent the request.
		left := max(x.file.WarmUp-(r.Received-r.Late-r.Planned-seen.first), 0)
		if has := seen.warmUps[r.Stream.Workflow]; (has-left).Abs() > time.Second && !x.Waits && !x.MayLose {
			return fmt.Errorf("%v leaves out %v, and %v of the warm-up were left at its start", r.Stream, has, left)
		}
	}
	return nil
}

// conditions returns the result's lines for the thresholds of the job file, which follow the built-in ones.
func (x *exit) conditions() []results.Threshold {
	isDefault := func(line results.Threshold) bool { return line.Default }
	stated := slices.DeleteFunc(slices.Clone(x.document.Thresholds), isDefault)
	return stated[len(stated)-len(x.file.Thresholds):]
}

// checkLine requires that the range which the result reports for a threshold contains the value measured at the target,
// and that the reported verdict is correct for that value.
func (x *exit) checkLine(seen *targetLog, t generate.Threshold, requests []*Request, line *results.Threshold) error {
	truth := seen.figure(t, requests)
	mayHold, mayCross := truth.judge(t)
	mayHold = mayHold && !seen.timesOutAtLimit(t, requests)
	// If a worker applies a change of the plan late, some requests count as lost although the target has received them.
	unknown := float64(len(seen.requests)) - float64(x.document.Requests) + float64(x.document.NotSent["cut_off"])
	for _, r := range seen.requests {
		if r.IsInterrupted {
			unknown++
		}
	}
	isAccepted := x.file.Settings.AcceptLost && (unknown > 0 || seen.sentShare(t, false, true).low < 1)
	isTolerated := unknown > 0 && unknown <= x.file.Limit("worker_lost")*float64(len(seen.requests))
	switch r := line.Range; {
	case r != nil && truth != unmeasured && (r.Low > truth.high*(1+1e-9) || r.Top() < truth.low*(1-1e-9)):
		return fmt.Errorf("%q has the range %.4g to %.4g, and the target has had %v", t, r.Low, r.Top(), truth)
	case x.isAbortedBy(line) && !x.MayLose && !seen.explainsAbort(t, requests):
		return fmt.Errorf("%q has aborted it with %s, and was never crossed at the target", t, x.abort.Seen)
	case r == nil && line.Verdict != threshold.Undecided && line.Verdict != threshold.Unmeasured:
		return fmt.Errorf("%q is decided by %s, but has no range", t, line.Seen)
	case line.Verdict == threshold.Undecided, isAccepted:
	case line.Verdict == threshold.Unmeasured && (len(requests) == 0 || seen.span(t, false).low == 0):
	case line.Verdict.Fails() && !mayCross:
		return fmt.Errorf("%q is crossed with %s, and the target has had %v", t, line.Seen, truth)
	case line.Verdict == threshold.Holds && !mayHold && !isTolerated:
		return fmt.Errorf("%q holds with %s, and the target has had %v", t, line.Seen, truth)
	}
	return nil
}

// checkCode requires that the exit code follows from the lines of the thresholds and from the target's log. Exit code 0
// requires that the planned load was sent, both in the whole job and in each part that a threshold names.
func (x *exit) checkCode(seen *targetLog) error {
	if x.document.State == "CANCELLED" && x.cause == protocol.CancelUnstated {
		return fmt.Errorf("its result does not state the cause of %q", x.document.Message)
	}
	var whole generate.Threshold
	isOK := func(r *Request) bool { return r.Outcome == stats.OK && !r.IsInterrupted }
	isCrossed := func(line results.Threshold) bool { return line.Verdict.Fails() }
	measured := seen.measured(whole)
	isFailure := len(measured) > 0 && !slices.ContainsFunc(measured, isOK) ||
		slices.ContainsFunc(x.conditions(), isCrossed) || slices.ContainsFunc(x.defaultLines(), isCrossed)
	counts := seen.counts
	notStarted, errors := float64(counts.NotSent[stats.NotStarted]), float64(counts.Errors())
	switch d := x.document; d.ExitCode {
	case exitcode.OK:
		if x.file.Settings.AcceptLost {
			errors = float64(d.Failed + d.Unknown)
		}
		if x.abort != nil {
			return fmt.Errorf("%q has aborted it", x.abort.Condition())
		}
		if isFailure || errors > x.file.Limit("failed")*max(float64(len(seen.requests)+1), float64(d.Planned)) {
			return fmt.Errorf("a threshold is crossed, or too few requests have succeeded (%v)", counts)
		}
		least := 0.999 - x.file.Limit("worker_lost") - min(x.file.Limit("no_resources"), float64(counts.NoResources))
		for _, t := range append(slices.Clip(x.file.Thresholds), whole) {
			// Virtual users that ran for their whole planned time may still not have finished all their iterations.
			sent := max(seen.sentShare(t, false, false).high, seen.sentShare(t, x.file.Model.IsClosed(), false).high)
			if sent < least && !x.file.Settings.AcceptLost && notStarted == 0 {
				return fmt.Errorf("the target has had %.0f%% of the load of %q", 100*sent, t)
			}
		}
		return x.checkIdleUsers(seen)
	case exitcode.Failed:
		planned := float64(counts.Planned())
		// With accept_lost, exit code 1 replaces exit code 4 if the job file has a threshold on worker_lost.
		_, limitsLoss := x.file.Limits["worker_lost"]
		isFailure = isFailure || len(measured) == 0 || d.OK == 0 && d.Failed+d.Unknown > 0 && x.MayLose ||
			x.file.Settings.AcceptLost && (x.MayLose || x.LateChange) && limitsLoss
		if !isFailure && errors <= x.file.Limit("failed")*planned && notStarted <= x.file.Limit("not_started")*planned {
			return fmt.Errorf("all thresholds hold at the target; it is %s %s", d.State, d.Message)
		}
	}
	return nil
}

// checkIdleUsers requires that the users of a job that has passed have stood still for at most 1 % of their time, in
// stalls beyond send_lag_p99.
func (x *exit) checkIdleUsers(seen *targetLog) error {
	var idle, planned float64
	for _, w := range seen.workflows {
		for _, dc := range x.file.Datacenters {
			idle += seen.idleOf(&w, dc, x.file.MaxDelay).low
		}
		if w.Plan.Uncounted() {
			planned += userSeconds(w.Plan, 0, w.Plan.Duration)
		}
	}
	if idle > planned/100 && !x.file.Settings.AcceptLost {
		return fmt.Errorf("its users have stood still for %.1f of %.0f user-seconds", idle, planned)
	}
	return nil
}

// checkPauses requires that a user begins iterations no faster than its pauses allow, whichever step has failed.
func (x *exit) checkPauses(seen *targetLog) error {
	if !x.file.Model.IsClosed() {
		return nil
	}
	least := map[string]time.Duration{} // by workflow
	for _, w := range seen.workflows {
		least[w.Name] = w.Plan.Pause - w.Plan.Spread.Width
		for _, step := range generate.Steps(&w.Target) {
			if !step.Once {
				least[w.Name] += step.Pause - step.Spread.Width
			}
		}
	}
	for _, e := range seen.attempts {
		least := least[e.Stream.Workflow]
		latest := map[uint32]*Request{} // by user
		for _, r := range e.Requests {
			if before := latest[r.User]; r.IsFirst && before != nil && r.Planned-before.Planned < least {
				return fmt.Errorf("user %d of %v begins again after %v, and its pauses take at least %v", r.User,
					r.Stream, r.Planned-before.Planned, least)
			}
			if r.IsFirst {
				latest[r.User] = r
			}
		}
	}
	return nil
}

// checkCompared requires that, for a passed run, the maximum latency which `windtunnel compare` shows is no higher than
// the slowest response after the warm-up.
func (x *exit) checkCompared(seen *targetLog) error {
	var slowest time.Duration
	for _, r := range seen.measured(generate.Threshold{}) {
		slowest = max(slowest, r.Late+r.Takes+r.Unread)
	}
	for _, line := range compare.Of(x.document, x.document).Lines {
		if line.Figure == "max" && line.A != nil && x.document.ExitCode == exitcode.OK &&
			*line.A > slowest.Seconds()*1020 {
			return fmt.Errorf("compare sees a response of %.0f ms, and all after the warm-up were faster", *line.A)
		}
	}
	return nil
}

// explainsAbort reports whether a threshold was possibly crossed at the target. An abort cannot wait for the results of
// all workers, so the requests of one attempt suffice.
func (l *targetLog) explainsAbort(t generate.Threshold, requests []*Request) bool {
	return l.crossedAt(t, requests, false) > 0 || slices.ContainsFunc(l.attempts, func(e Executed) bool {
		own := slices.DeleteFunc(slices.Clone(requests), func(r *Request) bool { return r.Stream != e.Stream })
		return l.crossedAt(t, own, false) > 0
	})
}

// crossedAt returns when an aborting threshold was first possibly crossed at the target. With certainly, it returns
// since when the threshold has certainly stayed crossed. 0 means never. The command checks thresholds only every
// second, so it may or may not see a brief crossing.
func (l *targetLog) crossedAt(t generate.Threshold, all []*Request, certainly bool) (since time.Duration) {
	step := 500 * time.Millisecond
	from := l.first + l.file.WarmUp + generate.AbortAfter
	if !certainly {
		from, step = from-l.file.Window-step, 5*time.Millisecond
	}
	for at := from; at < max(from, l.last)+l.file.RequestTimeout()+time.Second/2; at += step {
		ended := slices.DeleteFunc(slices.Clone(all), func(r *Request) bool { return r.Received+r.Takes > at })
		truth := l.figure(t, ended)
		switch mayHold, mayCross := truth.judge(t); {
		case !certainly && len(ended) > 0 && mayCross:
			return at
		case truth == unmeasured, mayHold:
			since = 0
		case since == 0:
			since = at
		}
	}
	return since
}

// checkDecided requires a verdict, unless the run's faults or the user's actions justify its absence.
func (x *exit) checkDecided(seen *targetLog) error {
	// The fields of x say what the run's faults excuse. Pauses: a worker was paused. Stalls: that pause was long enough
	// to cost the verdict. Holes: requests may be missing in the time series.
	isStopped := slices.ContainsFunc(x.Stops, func(s Stop) bool { return s.Job == x.job && !s.IsPause })
	isExplained := func(line results.Threshold) bool {
		return line.Cause == "stall" && (x.Pauses || x.Delays) || x.Waits && line.Cause == "late_start"
	}
	switch code := x.document.ExitCode; {
	case code == exitcode.Unreliable && slices.ContainsFunc(x.document.Thresholds, isExplained):
	case code == exitcode.OK, code == exitcode.Failed, x.MayLose:
	case isStopped && code == exitcode.Cancelled:
	case code == exitcode.Incomplete && x.abort != nil && (x.Pauses || !x.isAbortCertain(seen)):
	case code == exitcode.Unreliable && (x.Holes && !x.file.AllowsHoles || x.Stalls || seen.counts.NoResources > 0):
	case x.LateChange && (x.document.State == "COMPLETED" && code == exitcode.Incomplete || x.file.Model.IsClosed()):
	case code == exitcode.Incomplete && x.MayMissResult && x.document.State == "RUNNING":
	default:
		return fmt.Errorf("no fault has cost a measurement; it is %s, and %s", x.document.State, x.document.Reason)
	}
	return nil
}

// isAbortCertain reports whether the target's log confirms the threshold that has aborted the job, whatever the
// outcomes of the interrupted requests would have been.
func (x *exit) isAbortCertain(seen *targetLog) bool {
	i := slices.IndexFunc(x.conditions(), func(line results.Threshold) bool { return x.isAbortedBy(&line) })
	t := x.file.Thresholds[i]
	requests := seen.measured(t)
	for k, r := range requests {
		if r.IsInterrupted {
			requests[k] = &Request{Outcome: stats.OK, Status: 200}
		}
	}
	mayHold, _ := seen.figure(t, requests).judge(t)
	return !mayHold && len(requests) > 0
}

// checkSeries requires that windows are missing from the time series only because of outages, and that the series
// recovers after an outage.
func (x *exit) checkSeries(seen *targetLog) error {
	if x.WholeAfter > 0 && x.document.Series != nil && x.totals != nil {
		// The series begins later than the load if an outage has cost its first windows.
		missing := x.document.Series.Start.Sub(time.Unix(0, x.totals.Begin*int64(x.file.Window)))
		inSeries, atTarget, from := uint64(0), uint64(0), x.WholeAfter-seen.first-max(missing, 0)
		// A worker with a wrong wall clock may misjudge the job's time by as long as its start has taken.
		from -= x.LateStart
		for i, p := range x.document.Series.Points { // with a margin for the start of the first point
			if time.Duration(i+2)*time.Duration(x.document.Series.StepMS)*time.Millisecond > from {
				inSeries += p.Ended()
			}
		}
		for _, r := range seen.requests {
			if r.Received+r.Takes > x.WholeAfter && !r.IsInterrupted {
				atTarget++
			}
		}
		if inSeries < atTarget {
			return fmt.Errorf("its series has %d requests after %v, and the target %d", inSeries, from, atTarget)
		}
	}
	if x.Holes {
		return nil
	}
	if x.document.Unwindowed > 0 {
		return fmt.Errorf("%d requests are in no window, and no fault accounts for that", x.document.Unwindowed)
	}
	return x.checkThroughput(seen)
}

// checkThroughput compares the result's throughput with the target's responses while load was due.
func (x *exit) checkThroughput(seen *targetLog) error {
	all := *seen
	all.file = new(*x.file)
	all.file.WarmUp = 0
	var responses bounds
	for _, r := range seen.requests {
		if r.Status == 0 {
			continue
		}
		responses.high++
		if !r.IsInterrupted && r.Received+r.Takes+r.Unread < seen.last-x.file.Window {
			responses.low++
		}
	}
	span := all.span(generate.Threshold{}, true)
	least, most := responses.low/max(span.high, (x.at-seen.first).Seconds()), responses.high/max(span.low, 1e-9)
	// A paused worker reports its latest responses in a later window.
	if found := x.document.Throughput; span.low > 2 && (found < least && !x.Pauses || found > most) {
		return fmt.Errorf("its throughput is %.3g/s, and the target has had %.3g to %.3g/s", found, least, most)
	}
	return nil
}

// checkClocks requires that a result without missing windows names the workers whose clocks differ from the gate's, and
// no other workers.
func (x *exit) checkClocks(seen *targetLog) error {
	tolerance := 500 * time.Millisecond
	if len(x.Blocked) > 0 { // Heartbeats measure the offset, and in an outage they may take as long as an RPC.
		tolerance = 3 * time.Second
	}
	for _, e := range seen.attempts {
		name := e.Worker
		ahead, isConstant := x.Ahead[name]
		if x.Holes || !isConstant || e.Released == 0 {
			continue
		}
		var named time.Duration
		for _, c := range x.document.Clocks {
			if c.Worker == name {
				named = time.Duration(c.AheadMS * float64(time.Millisecond))
			}
		}
		if (named != 0 || ahead.Abs() > 2*time.Second) && (named-ahead).Abs() > tolerance {
			return fmt.Errorf("the clock of %s is ahead by %v, and the result says %v", name, ahead, named)
		}
	}
	return nil
}
