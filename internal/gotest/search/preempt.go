package search

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
)

// Under some schedules a quick test takes a minute, as in a livelock. So a run has a time slice. One that exceeds it is
// stopped, and made again with a longer slice when the other tests have had their time. That decides only when a run is
// made: its plan stays, and at the end of the search it has no slice.

const (
	slicesOfSearch = 20 // divides the time of a search
	sliceGrowth    = 8  // multiplies the time of a test's run
)

// minSliceOf returns the shortest time slice in a search of some tests, or 0 if their runs need none.
func minSliceOf(tests int, total time.Duration) time.Duration {
	if tests < 2 {
		return 0
	}
	return max(total/slicesOfSearch, time.Second)
}

// sliceOf returns the time slice for the next run of a test, or 0.
func (s *sharing) sliceOf(test int) time.Duration {
	if s.minSlice == 0 {
		return 0
	}
	return max(s.minSlice, sliceGrowth*s.tests[test].took)
}

// preempt notes a run that has been stopped at the end of its slice.
func (s *sharing) preempt(test int, ran run.Planned) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, seen := &s.tests[test], &s.seen[test]
	t.Spent, t.took = t.Spent+ran.Slice, max(t.took, ran.Slice)
	t.active--
	t.preempted = append(t.preempted, ran)
	seen.account = seen.account.Plus(account.OfAside(account.OutOfTime, 1))
	s.ended.Broadcast()
}

// refund gives the other tests the time by which a run that could not be stopped has exceeded its slice.
func (s *sharing) refund(test int, slice, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &s.tests[test]
	t.took = max(t.took, took)
	// Runs that exceed their slices at the same time count once.
	lost := min(took-slice, time.Since(s.refundedAt))
	s.until, s.refunded, s.refundedAt = s.until.Add(lost), s.refunded+lost, time.Now()
}

// completePreempted makes the runs that have been stopped, because each of them may be a failure.
func (s *sharing) completePreempted(ctx context.Context) {
	s.minSlice = 0
	inParallel(s.Parallel, s.Parallel, func(int) {
		for test := range s.tests {
			for ran, ok := s.resume(ctx, test); ok; ran, ok = s.resume(ctx, test) {
				s.run(ctx, test, ran)
			}
		}
	})
}

// resume begins a stopped run of a test. If the search needs no more runs of the test, it sets them aside instead.
func (s *sharing) resume(ctx context.Context, test int) (_ run.Planned, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, seen := &s.tests[test], &s.seen[test]
	if len(t.preempted) == 0 || s.done || seen.closed || ctx.Err() != nil {
		seen.account.SetAside(account.Interrupted, len(t.preempted))
		t.preempted = nil
		return run.Planned{}, false
	}
	return s.begin(test), true
}
