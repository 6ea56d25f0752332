package cluster

import (
	"regexp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// This file rules out three causes of a failure that are no fault of the service: a timeout that the search has
// provoked, a limit on concurrent requests, and a background worker that has not run yet.

// timing is what the concurrent requests have met.
type timing struct {
	took      []time.Duration // took says for each request how long it has waited for its response.
	responses []equivalence.Response
	delayed   time.Duration // delayed is the sum of the slow replies, slow commits and long delays of goroutines.
}

// The words by which an error may show its cause.
var (
	timeoutWords  = regexp.MustCompile(`(?i)deadline|timeout|timed out|cancel`)
	conflictWords = regexp.MustCompile(
		`deadlock detected|could not serialize|violates (unique|foreign key) constraint|` +
			`Deadlock found|Duplicate entry|foreign key constraint fails|Record has changed`)
)

// isLimited reports whether the service has let in one request, and has turned away this one and all others.
func (t timing) isLimited(request int) bool {
	admitted, own := slices.DeleteFunc(slices.Clone(t.responses), equivalence.Response.Throttled), t.responses[request]
	return own.Throttled() && len(admitted) == 1 && !conflictWords.MatchString(own.Text)
}

// isExcused reports whether the server error of a request may come from a fault, a delay or a limiter.
func (s *serviceCheck) isExcused(runner serialRunner, request int, order []int) (bool, error) {
	const (
		maxShortDelays = 900 * time.Millisecond // Goroutine delays never add up to this. A deadlock takes a second.
		minLongDelay   = 50 * time.Millisecond  // The other request may then wait too long for a lock.
	)
	took, delayed, text := s.timing.took[request], s.timing.delayed, s.timing.responses[request].Text
	undelayed, tooSlow := s.baseline && delayed == 0, took > maxShortDelays+2*delayed
	if s.order != nil { // A request waits for the steps of the others, however long they take.
		undelayed, tooSlow = false, tooSlow && s.order.Conflict && !timeoutWords.MatchString(text)
	}
	switch {
	case s.faulted, s.timing.isLimited(request) && !tooSlow:
		return true, nil
	case undelayed, tooSlow, conflictWords.MatchString(text):
		return false, nil
	case delayed >= minLongDelay, timeoutWords.MatchString(text):
		return true, nil
	}
	// The error does not say what it is. A timeout also fires in a serial run whose round trips take as long.
	plan := s.plan(order)
	for plan.Latency = 4 * time.Millisecond; 2*plan.Latency < took; {
		plan.Latency *= 2
	}
	slow, err := runner(plan)
	return err == nil && slow.Responses[request].Outcome == equivalence.Errored, err
}

// longQuietPeriod outlasts a worker that runs every five minutes, and the retries of RetrySafety.
const longQuietPeriod = 6 * time.Minute

// awaitsSlowWorker reports whether a verdict rests only on tables that still change after the default quiet period.
func (s *serviceCheck) awaitsSlowWorker(runner serialRunner, v equivalence.Verdict) bool {
	s.c.t.Helper()
	if len(v.Mismatches) == 0 || v.Finding == equivalence.UnequalStarts || v.OnlyResponses() || s.c.service.quiet > 0 {
		return false
	}
	plan := s.plan(v.Mismatches[0].Order)
	for i := range s.requests { // A request that has failed may have left work, too.
		if !slices.Contains(plan.Order, i) {
			plan.Order = append(slices.Clip(plan.Order), i)
		}
	}
	plan.Watch = true
	watched, err := runner(plan)
	return err == nil && slices.ContainsFunc(v.Mismatches, func(m equivalence.Mismatch) bool {
		return !slices.ContainsFunc(m.Differences, func(d equivalence.Difference) bool {
			return d.Table != "" && !slices.Contains(watched.Restless, d.Table)
		})
	})
}
