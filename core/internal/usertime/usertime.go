// Package usertime measures the load of a plan with users but without a number of iterations. How many requests such a
// plan sends depends on the target. User time, the sum of the times for which its users run, does not depend on the
// target, so it shows whether load was lost.
//
// The gate computes the planned user time of each worker, and the time lost until a successor replaces a worker. A
// worker computes the time lost to its stalls. A ramp counts as a straight line, although its users start one by one,
// so the time of a ramp may be off by half a user.
package usertime

import (
	"time"

	"github.com/windtunnel/windtunnel/core/load"
)

// Between returns the user-milliseconds of a plan, or part of a plan, between two elapsed times. Nothing is planned
// while the plan is paused. The result is 0 unless the plan is Uncounted: it has users, but no number of iterations.
func Between(plan load.Plan, from, to time.Duration) (sum uint64) {
	if !plan.Uncounted() {
		return 0
	}
	begins, paused := time.Duration(0), false
	for _, c := range plan.Changes {
		if !paused {
			sum += ofStages(plan, max(from, begins), min(to, c.At))
		}
		begins, paused = c.At, c.Action == load.Pause
	}
	if !paused {
		sum += ofStages(plan, max(from, begins), to)
	}
	return sum
}

// ofStages is Between for a plan without pauses.
func ofStages(plan load.Plan, from, to time.Duration) (sum uint64) {
	begins := time.Duration(0)
	for _, s := range plan.Stages {
		first, last := max(from-begins, 0).Milliseconds(), min(to-begins, s.For).Milliseconds()
		begins += s.For
		if first >= last {
			continue
		}
		low, high, length := usersOf(plan, s.From), usersOf(plan, s.To), s.For.Milliseconds()
		// The mean number of users is the number in the middle of the interval.
		rise := float64(float64((high-low)*(first+last)) / float64(2*length) * float64(last-first))
		sum += uint64(low*(last-first) + int64(rise))
	}
	return sum
}

// usersOf returns how many of the whole plan's first n users belong to this part.
func usersOf(plan load.Plan, n uint64) int64 {
	plan.Stages = []load.Stage{{From: n, To: n}}
	return int64(plan.Users())
}
