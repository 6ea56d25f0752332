package search

import "time"

// This file divides Config.For, the time limit of a search, between planning the tests, searching them and reporting
// their failures. It applies to a Suite that sets Build.Began, the time at which its planning began, as the suite of
// windtunnel races does.

// planningCharge returns how much of Config.For counts as used up when the search begins. The suite's planning of its
// tests cannot be cut short, because all shards need the same plan. So the planning counts for at most half of the
// time, and the search keeps the rest.
func (s *scheduler) planningCharge() time.Duration {
	if s.build.Began.IsZero() {
		return 0
	}
	took := time.Since(s.build.Began)
	if over := (took - s.env.For/2).Round(time.Second); over > 0 {
		s.env.printf("the plan and the replays have taken %v, so --for may be exceeded by %v; %s\n",
			took.Round(time.Second), over, s.env.traits.Narrow) // Narrow is advice on how to search fewer tests.
	}
	return min(took, s.env.For/2)
}

// reserveForReports returns the time that a search leaves for shrinking, once it has a failure.
func reserveForReports(total, shrink time.Duration) time.Duration { return min(shrink, total/5) }

// timeForReports returns the time for shrinking and confirming all new failures.
func (r *reducer) timeForReports() time.Duration {
	total := r.env.For * 2 / 3
	switch {
	case r.env.Wanted != nil: // This search looks for one given failure, so explaining it gets more time.
		return max(total, 2*r.env.Shrink)
	case !r.build.Began.IsZero():
		return max(min(total, r.env.For-time.Since(r.build.Began)), reserveForReports(r.env.For, r.env.Shrink))
	}
	return total
}
