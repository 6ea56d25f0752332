package oracle

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/plan"
)

// This file has the rules of "What happened to every planned request" in docs/load/results.md, and the rules about the
// amount of load.

// checkCounts compares the request counts of the result with each other, and with the target's log.
func (j *judge) checkCounts() {
	if !j.hasEnded() {
		return
	}
	r, successes := j.result, j.count(Request.succeeded)
	j.check("the result has no more successes than the target", r.OK <= successes, "%d of %d", r.OK, successes)
	j.check("requests add up", r.Requests == r.OK+r.Failed+r.Unknown+r.Interrupted, "%+v", r)
	most := r.Requests
	if n := len(r.Reconciliation); n > 0 {
		sum, longest := r.Reconciliation[n-1], 0
		for _, w := range j.Plan.Workflows {
			longest = max(longest, w.Requests())
		}
		most += longest * (sum.RefusedSent + sum.UnknownAtMost + sum.Missing)
	}
	// Virtual users on a lost worker may have sent any number of requests, so a plan with users has a bound only if its
	// result is complete.
	if r.Complete || !j.Plan.Has(func(w plan.Workflow) bool { return w.Users > 0 }) {
		j.check("the result bounds what has arrived", len(j.Log) <= most,
			"%d requests have arrived, and the result allows %d", len(j.Log), most)
	}
	if r.Complete && len(r.Lost) == 0 && !j.hasStalled() && !j.hasConnectionLimit() {
		j.check("a complete result has the target's errors",
			r.OK >= successes-r.Interrupted && r.Failed+r.Unknown <= len(j.Log)-successes,
			"the target has %d requests and %d errors, and the result %+v", len(j.Log), len(j.Log)-successes, r)
	}
}

func (j *judge) checkThroughput() {
	if len(j.Plan.Workflows) > 1 || j.result.State != "COMPLETED" || len(j.outages()) > 0 {
		return
	}
	responses := j.count(Request.hasResponse)
	lasts := j.Plan.Workflows[0].Lasts
	j.check("the throughput counts only responses", j.result.Throughput*(lasts-1) <= float64(responses),
		"it is %.1f a second, and the target has responded %d times in %v s", j.result.Throughput, responses, lasts)
}

// checkPace requires that virtual users keep their pauses, whatever the target responds. Each fault allows one more
// iteration for each user, because it may restart the users.
func (j *judge) checkPace() {
	for i, w := range j.Plan.Workflows {
		if w.Users == 0 || w.Pauses() == 0 || w.Lasts == 0 {
			continue
		}
		n, most := j.iterations(i, 0, math.Inf(1)), float64(w.Users)*(w.Lasts/w.Pauses()+1+float64(len(j.Faults)))
		j.check("users are no faster than their pauses", float64(n) <= most,
			"those of %s have begun %d iterations, and have time for %.0f", plan.NameOf(i), n, most)
	}
}

// checkLoad requires that the target has received the planned load, if the command has exited with code 0.
func (j *judge) checkLoad() {
	planned, arrived := 0.0, 0
	for i, w := range j.Plan.Workflows {
		n := j.iterations(i, 0, math.Inf(1))
		if w.Rate > 0 || w.Iterations > 0 {
			planned, arrived = planned+float64(w.Rate)*w.Lasts+float64(w.Iterations), arrived+n
			continue
		}
		share := (float64(n)*w.Pauses() + j.timeInIterations(i)) / (float64(w.Users) * w.Lasts)
		j.check("exit code 0 means that the users have run", share >= 0.9,
			"those of %s have run for %.0f %% of their time", plan.NameOf(i), 100*share)
	}
	j.check("exit code 0 means that the load has arrived",
		planned-float64(arrived) <= 0.01*max(planned, float64(len(j.Log))), "%d of %v iterations", arrived, planned)
}

// timeInIterations returns how long the users of a workflow have waited for responses. A failed call of a Go function
// counts as lasting at least the mean time of the earlier successful calls (docs/load/jobs.md).
func (j *judge) timeInIterations(workflow int) (sum float64) {
	type iteration struct {
		end, took float64
		failed    bool
	}
	all := map[string]iteration{}
	for _, r := range j.Log {
		if r.Workflow == plan.NameOf(workflow) {
			it := all[r.Iteration]
			all[r.Iteration] = iteration{r.At + r.Took, it.took + r.Took + networkTime, it.failed || !r.succeeded()}
		}
	}
	usual, successes := 1.0, 0.0
	byEnd := func(a, b iteration) int { return cmp.Compare(a.end, b.end) }
	for _, it := range slices.SortedFunc(maps.Values(all), byEnd) {
		if !it.failed {
			successes++
			usual += (it.took - usual) / successes
		} else if j.Plan.Workflows[workflow].Function {
			it.took = max(it.took, usual)
		}
		sum += it.took
	}
	return sum
}

// checkOrder checks that workflow b begins after workflow a has ended, if the job file says so with `after`. It does
// not apply if a worker was lost, because that worker may still send when b has begun.
func (j *judge) checkOrder() {
	first := slices.IndexFunc(j.Log, func(r Request) bool { return r.Workflow == "b" })
	if first < 0 || !j.Plan.Workflows[1].After || len(j.result.Lost) > 0 || !j.hasEnded() {
		return
	}
	n := j.count(func(r Request) bool { return r.Workflow == "a" && r.At > j.Log[first].At })
	j.check("a workflow waits for the one before it", n == 0, "%d requests of a follow the first of b", n)
}
