package oracle

import (
	"math"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/plan"
)

// This file has the rules of stopping a job (docs/operating/outages.md), and of changing it while it runs.

// abortDelay is how many seconds after the warm-up a threshold begins to abort a job.
const abortDelay = 10

// checkSilence requires that the target gets no request after a time, in seconds, except from a worker that resumes
// after a stall. rule names the check in a failure.
func (j *judge) checkSilence(rule string, after float64) {
	for _, r := range j.rawLog {
		resumes := func(f plan.Fault) bool {
			return f.Node == r.Node && f.Kind == plan.Stall && r.At >= f.End()-0.1 && r.At < f.End()+1
		}
		j.check(rule, r.At <= after || slices.ContainsFunc(j.Faults, resumes),
			"the limit is %.1f s, and requests come from %.1f to %.1f s", after, r.At, j.rawLog[len(j.rawLog)-1].At)
	}
}

// checkStop requires that the load ends in time after a complete result, a signal or a cancellation. The limit is
// longer if an outage interferes; Plan.Calm is the time at which the last fault ends.
func (j *judge) checkStop() {
	const confirmed = "load ends 35 s after a confirmed stop"
	if j.hasEnded() && j.result.Complete {
		j.checkSilence("no load follows a complete result", j.Ended+0.1)
	}
	d, isStopped := j.firstStop()
	if !isStopped || len(j.Log) == 0 {
		return
	}
	switch {
	case !j.isDisturbed(d.At, d.At+10, plan.SlowDisk, plan.FullDisk) && j.Log[0].At < d.At, !j.isDisturbed(0, d.At+10):
		j.checkSilence("load ends 10 s after a stop", d.At+10)
	case d.Do != plan.Cancel:
		j.checkSilence("load ends 45 s after Ctrl-C and the faults", max(d.At, j.Plan.Calm())+45)
	case d.Code == 0:
		j.checkSilence(confirmed, d.Ended+36)
	}
	if j.result.State == "CANCELLED" {
		j.checkSilence(confirmed, j.Ended+36)
	}
}

// checkAbort requires that the load ends soon after the target's log shows that an aborting threshold is crossed.
func (j *judge) checkAbort() {
	const shownWithin, step = 3, 0.5 // A threshold must stay crossed for a while, so that a report shows it.
	for _, t := range j.Plan.Thresholds {
		if !t.Abort || len(j.Log) == 0 {
			continue
		}
		at := j.Log[0].At + j.Plan.WarmUp + abortDelay
		for crossedFor := 0.0; crossedFor <= shownWithin && at < j.Ended; at += step {
			crossedFor += step
			// truthOf bounds the threshold's figure from the target's log. Requests that end after settled may have
			// been interrupted.
			if j.truthOf(t, view{until: at, settled: at - step}).canHold() {
				crossedFor = 0
			}
		}
		if at < j.Ended && !j.isDisturbed(0, at+7, plan.SlowDisk, plan.FullDisk) {
			j.checkSilence("load ends 10 s after an abort", at+7)
		}
	}
}

// checkChanges requires that a confirmed pause or change of the rate is listed in the result, and takes effect at the
// target.
func (j *judge) checkChanges() {
	d, isChanged := j.firstAction(plan.Pause, plan.SetRate)
	if !isChanged || d.Code != 0 {
		return
	}
	// A pause between two workflows changes no plan, unless the second one starts during it.
	isBetween := len(j.Log) > 0 && d.Ended > j.Log[0].At+j.Plan.Workflows[0].Lasts-2 &&
		j.count(func(r Request) bool { return r.Workflow != plan.NameOf(0) && r.At < d.At }) == 0
	j.check("the result lists a confirmed change", len(j.result.Changes) > 0 || !j.hasEnded() || isBetween,
		"it has none")
	from := d.Ended + 1.5
	if j.hasConnectionLimit() { // Requests that wait for a connection have begun before the change.
		from += plan.Timeout
	}
	if len(j.Log) == 0 || j.isDisturbed(d.At, from+0.5) { // During an outage, a worker cannot follow a change.
		return
	}
	if d.Do == plan.Pause {
		until := math.Inf(1)
		if resumed, isResumed := j.firstAction(plan.Resume); isResumed {
			until = resumed.At
		}
		// A request whose step name ends in 1 is the first of its iteration.
		n := j.count(func(r Request) bool { return r.At > from && r.At < until && strings.HasSuffix(r.Step, "1") })
		j.check("a paused job sends nothing", n == 0, "it has begun %d iterations", n)
		return
	}
	const slack = 4 // iterations
	until := j.Log[0].At + j.Plan.Workflows[0].Lasts - 1
	if until-from > 4 && j.result.State == "COMPLETED" && !j.hasStalled() {
		excess := float64(j.iterations(0, from, until)) - float64(d.Rate)*(until-from)
		mayLack := j.Code > 1 || j.isDisturbed(0, until)
		j.check("a new rate arrives", excess <= slack && (excess >= -slack || mayLack),
			"the target has %+.0f iterations in %.1f s", excess, until-from)
	}
}
