package load

import (
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// class says how much of a request is measured. This file is the only place that decides it.
type class uint8

const (
	measuredFully class = iota
	inWarmUp            // planned during the warm-up: not measured, whenever the request ends
	withoutTime         // counted as an error, but without a response time
	classes             // the number of classes
)

// minTimedFailure is how long a request without a response must take to count in the response times. Counting quick
// failures, such as refused connections, would make the target look fast, and so would leaving out long timeouts.
const minTimedFailure = time.Second

func (t *Tally) classOf(s *Sample) class {
	switch {
	case t.Now == nil: // a tally without a clock measures all requests
		return measuredFully
	case s.Planned < t.WarmUpEnd:
		return inWarmUp
	case s.Status == 0 && (s.Outcome == stats.Failed || s.Outcome == stats.Unknown) &&
		s.End.Sub(s.Sent) < minTimedFailure && !strings.HasPrefix(s.Cause, "timeout"):
		return withoutTime
	}
	return measuredFully
}

// isCarried reports whether a step is measured although its iteration has begun in the warm-up.
func (t *Tally) isCarried(s *Sample) bool {
	return t.Now != nil && s.Planned >= t.WarmUpEnd && s.Planned.Add(-s.Offset) < t.WarmUpEnd
}

// moveTally adds from, a tally of requests of class c, to into, and empties from. It returns false if the sum does not
// fit.
func (c class) moveTally(from, into *stats.Tally) bool {
	switch {
	case from.IsZero() && len(from.Failures) == 0:
		return true
	case c == inWarmUp:
		from.Measured = &stats.Tally{}
	case c == withoutTime:
		from.Measured = withoutResponseTimes(from)
	}
	if !into.Merge(from) {
		return false
	}
	from.Reset()
	return true
}

// withoutResponseTimes returns a copy of a tally that has only its counts, its causes, and the delays that the load
// generator itself has caused.
func withoutResponseTimes(t *stats.Tally) *stats.Tally {
	counted := t.Clone()
	counted.Measures = stats.Measures{SendLag: counted.Measures.SendLag}
	if r := counted.Requests; r != nil {
		r.Measures, r.Active = stats.Measures{}, stats.Sketch{}
	}
	for i := range counted.Steps {
		counted.Steps[i].Service = stats.Sketch{}
	}
	return &counted
}
