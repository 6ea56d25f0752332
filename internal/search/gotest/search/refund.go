package search

import (
	"fmt"
	"time"
)

// Under some schedules a quick test takes a minute, as in a livelock. Such a run is never stopped early, because it may
// end in a failure that does not recur. Instead each run has a time slice. If a run takes longer, the search is
// extended by the excess, so that the other tests lose no time.

const (
	slicesOfSearch = 20 // A slice is at least the time of the search divided by this.
	sliceGrowth    = 8  // A slice is at least this many times as long as a usual run of its test.
)

// minSliceOf returns the shortest time slice in a search with the given number of tests and total time. It returns 0
// for a single test, which needs no slices.
func minSliceOf(tests int, total time.Duration) time.Duration {
	if tests < 2 {
		return 0
	}
	return max(total/slicesOfSearch, time.Second)
}

// refund extends the search by the time by which a run has exceeded its slice. first is the duration of the run itself,
// and took also includes the repetitions of that run. s is the running search, whose tests share its time.
func (s *sharing) refund(test int, first, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &s.tests[test]
	slice := max(s.minSlice, sliceGrowth*t.took)
	if took > s.longest && first > slice {
		s.longest, s.longestOf = took, s.seen[test].report.Scenario
	}
	if s.minSlice == 0 || first <= slice {
		return
	}
	t.took = max(t.took, took)
	// Runs that exceed their slices at the same time count once.
	lost := min(took-slice, time.Since(s.refundedAt))
	s.until, s.refunded, s.refundedAt = s.until.Add(lost), s.refunded+lost, time.Now()
}

// describeOverrun returns a line if an unusually long run has made the search exceed its time by a quarter.
func (s *scheduler) describeOverrun() string {
	limit := max(s.env.For, s.env.MaxFor)
	if s.shared == nil || s.searchTime-limit <= limit/4 || s.shared.longest <= max(limit/4, time.Second) {
		return ""
	}
	return fmt.Sprintf("the search has exceeded its time by %v: one run of %s took %v, so a goroutine may spin "+
		"under some schedules\n", (s.searchTime - limit).Round(time.Second), s.shared.longestOf,
		s.shared.longest.Round(time.Second))
}
