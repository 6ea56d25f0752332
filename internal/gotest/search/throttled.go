package search

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// This file keeps a rate limiter from causing a pass: requests that never meet in the service cannot show a race.

// isThrottled reports whether a run has passed in which the service has let in at most one of its concurrent requests.
func isThrottled(r run.Result) bool {
	return r.Failure == nil && slices.ContainsFunc(r.Assertions, func(a overlay.Assertion) bool {
		return strings.HasSuffix(a.Name, equivalence.ThrottledSuffix)
	})
}

// checkedRuns returns the number of runs that count for the coverage, with those of earlier calls.
func (s Searchable) checkedRuns() int { return s.Runs + s.Earlier - s.Throttled }

// describeThrottled says why runs of a test do not count, and what to do.
func (s Searchable) describeThrottled() string {
	return fmt.Sprintf("in %d of %d runs its requests did not meet, because all but one had the status 429 or 503; "+
		"turn off the rate limiter of the service, or raise its burst", s.Throttled, s.Runs+s.Earlier)
}
