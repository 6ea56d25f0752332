package stats

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Outcome is how a due arrival ended.
type Outcome uint8

const (
	OK          Outcome = iota // a response: status under 400, checks passed
	Failed                     // any other response, a refused connection, or a failed DNS lookup
	Unknown                    // sent, without a response before it was given up
	NotSent                    // nothing reached the target, for a reason on the load generator's side: Sample.Reason
	Interrupted                // sent, and given up before its response, because the load ended: no error of the target
	outcomes                   // the number of outcomes
)

// String returns the outcome's name as results show it.
func (o Outcome) String() string {
	names := [...]string{"ok", "failed", "unknown", "not_sent", "interrupted"}
	if int(o) < len(names) {
		return names[o]
	}
	return fmt.Sprintf("Outcome(%d)", uint8(o))
}

// Sample is one arrival that was released and has ended. A sample that is NotSent has no durations.
type Sample struct {
	Outcome Outcome
	Latency time.Duration // from the planned start to the end; in a closed model the same as Service
	Service time.Duration // from the send to the end
	SendLag time.Duration // from the planned start to the send
	Stalled time.Duration // the part of Latency in which the worker stood still

	Reason   Reason // if NotSent: Cancelled; any other value counts as NoResources
	Status   int    // status code of the response; 0 if there is none
	Cause    string // what happened, if Status does not show it: Cause.Name, at most MaxCauseName bytes
	Err      error  // its text becomes the cause's example, so it must not contain secrets; may be nil
	Followed uint32 // redirects that were followed
	Resent   uint32 // how often the request was sent again
	Renewals uint32 // see Counts.Renewals
	// A poll is counted twice: as Held without its outcome, and as Settled with nothing else. See Counts.Held.
	Held, Settled bool
	Carried       bool // see Step.Carried

	BytesSent, BytesReceived uint64
	Connected                uint32 // connections that were made
	Reused                   uint32 // requests over existing connections
	Started                  uint32 // requests that were not counted when they were sent: see Counts.Started
	Phases                   Phases // the parts of Service
}

// isMeasured reports whether the sample's times say something about the target.
func (s *Sample) isMeasured() bool {
	return s.Outcome != NotSent && s.Outcome != Interrupted && !s.Settled
}

// Measures are the sketches (latency histograms) of a set of samples. Each includes every sample. A sample with the
// outcome Unknown counts with the time until it was given up, because omitting it would hide the worst cases.
type Measures struct {
	Latency Sketch
	Service Sketch
	SendLag Sketch
	Phases  *PhaseTimes // the parts of Service; nil if they were not measured

	// The sketches below have only some samples.

	// Stalls has Sample.Stalled of the samples that were in flight while their worker stood still. Their times may be
	// too long by that much.
	Stalls Sketch
	// Interrupted has how long interrupted samples had waited. They are in no other sketch.
	Interrupted Sketch
}

// Add counts one sample.
func (m *Measures) Add(s Sample) { m.add(&s) }

// Merge adds the samples of o. It returns false if a count would exceed 64 bits; that sketch is unchanged.
func (m *Measures) Merge(o *Measures) (ok bool) {
	latency, service := m.Latency.Merge(&o.Latency), m.Service.Merge(&o.Service)
	stalls, interrupted := m.Stalls.Merge(&o.Stalls), m.Interrupted.Merge(&o.Interrupted)
	m.Phases = m.Phases.Plus(o.Phases)
	return m.SendLag.Merge(&o.SendLag) && latency && service && stalls && interrupted
}

// Clone returns a copy that shares no memory with m.
func (m *Measures) Clone() Measures {
	return Measures{
		m.Latency.Clone(), m.Service.Clone(), m.SendLag.Clone(), m.Phases.clone(), m.Stalls.Clone(),
		m.Interrupted.Clone(),
	}
}

// Reset empties the sketches and keeps their memory.
func (m *Measures) Reset() {
	m.Latency.Reset()
	m.Service.Reset()
	m.SendLag.Reset()
	m.Phases.reset()
	m.Stalls.Reset()
	m.Interrupted.Reset()
}

func (m *Measures) memory() int {
	return m.Latency.memory() + m.Service.memory() + m.SendLag.memory() + m.Phases.memory() + m.Stalls.memory() +
		m.Interrupted.memory()
}

// add counts a sample without copying it.
func (m *Measures) add(s *Sample) {
	m.SendLag.Add(s.SendLag)
	m.addResponse(s)
}

// addResponse counts the times of a sample, except for its send lag.
func (m *Measures) addResponse(s *Sample) {
	m.Latency.Add(s.Latency)
	m.Service.Add(s.Service)
	if s.Stalled > 0 {
		m.Stalls.Add(s.Stalled)
	}
	if s.Phases == (Phases{}) {
		return
	}
	if m.Phases == nil {
		m.Phases = &PhaseTimes{}
	}
	m.Phases.add(s)
}

// addInterrupted counts how long a sample had waited for the target, if it was interrupted.
func (m *Measures) addInterrupted(s *Sample) {
	if s.Outcome == Interrupted {
		m.Interrupted.Add(s.Service - s.Stalled)
	}
}

// Fields implements wire.Message.
func (m *Measures) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Latency)
	wire.Nested(c, 2, &m.Service)
	wire.Nested(c, 3, &m.SendLag)
	wire.Optional(c, 4, &m.Phases)
	wire.Nested(c, 5, &m.Stalls)
	wire.Nested(c, 6, &m.Interrupted)
}

// Tally is what an engine, or one of its goroutines, has counted since the last Reset. The zero value is empty. It
// is not safe for concurrent use.
type Tally struct {
	Counts   Counts
	Measures Measures
	Causes   Causes // causes of the arrivals counted as OK, Failed, Unknown, Interrupted and NoResources
	Steps    Steps  // steps of these arrivals, if they consist of steps
	// Requests is what these arrivals have sent if they are iterations, which may send several requests; nil if each
	// arrival is one request. A request may have ended before its iteration. See InRequests.
	Requests *Requests
	Failures Failures // examples of the causes of these arrivals, and of their steps
	// Measured is the part of the tally by which the target is judged, without examples of failures. It is nil if that
	// is the whole tally. Only tallies that a worker drains have it: see load.Tally.
	Measured *Tally
	// Waiting has, by step, how long the requests in flight have waited; see Entry.Waiting. It describes a moment, so
	// Merge leaves it out.
	Waiting Steps
}

// Sent counts a sample.
func (t *Tally) Sent(s Sample) {
	t.Counts.add(&s)
	if s.isMeasured() {
		t.Measures.add(&s)
	}
	t.Measures.addInterrupted(&s)
	t.Causes.countSample(&s)
}

// Started counts a request that is being sent. step is "" if the request belongs to no step.
func (t *Tally) Started(step string) {
	t.Counts.Started++
	if step != "" {
		t.requests()
		t.Steps.find(step).Counts.Started++
	}
}

// Request counts how one request of an iteration ended. If nothing of the iteration was sent, it is not called: then
// the arrival counts as not sent.
func (t *Tally) Request(s Sample) {
	r := t.requests()
	t.Counts.Started += uint64(s.Started)
	s.Started = 0
	r.Counts.add(&s)
	if s.isMeasured() {
		r.Measures.addResponse(&s)
	}
	r.Measures.addInterrupted(&s)
	r.Causes.countSample(&s)
}

// requests returns t.Requests, and creates it for the first step or request. A tally with steps must have Requests:
// otherwise requestsOf takes it for a tally that an earlier release stored in the ledger, with steps but no Requests.
func (t *Tally) requests() *Requests {
	if t.Requests == nil {
		t.Requests = &Requests{}
	}
	return t.Requests
}

// Active records how long an iteration took without its pauses.
func (t *Tally) Active(d time.Duration) { t.requests().Active.Add(d) }

// Step counts how one step of an iteration ended. Its requests are counted by Request.
func (t *Tally) Step(name string, s Sample) {
	t.requests()
	t.Steps.find(name).add(&s)
}

// isCancelled reports whether the load ended before the arrival was sent. Such an arrival has a reason but no
// cause.
func (s *Sample) isCancelled() bool { return s.Outcome == NotSent && s.Reason == Cancelled }

// add counts a sample. An outcome that is not one of the constants counts as Unknown.
func (c *Counts) add(s *Sample) {
	switch {
	case s.Held:
		c.Held++
	case s.isCancelled():
		c.NotSent[Cancelled]++
	case s.Outcome == OK:
		c.OK++
	case s.Outcome == Failed:
		c.Failed++
	case s.Outcome == NotSent:
		c.NoResources++
	case s.Outcome == Interrupted:
		c.Interrupted++
	default:
		c.Unknown++
	}
	if s.Settled {
		c.Settled++
		return
	}
	c.Followed += uint64(s.Followed)
	c.Resent += uint64(s.Resent)
	c.Renewals += uint64(s.Renewals)
	c.BytesSent += s.BytesSent
	c.BytesReceived += s.BytesReceived
	c.Connected += uint64(s.Connected)
	c.Reused += uint64(s.Reused)
	c.Started += uint64(s.Started)
}

// NotSent counts n arrivals that were not sent.
func (t *Tally) NotSent(reason Reason, n uint64) { t.Counts.NotSent[reason] += n }

// Merge adds the counts of o. It returns false if a count would exceed 64 bits.
func (t *Tally) Merge(o *Tally) (ok bool) {
	sum, ok := t.Counts.Add(o.Counts)
	if !ok {
		return false
	}
	measured := mergedMeasured(t, o)
	if !t.Measures.Merge(&o.Measures) {
		return false
	}
	t.Counts, t.Measured = sum, measured
	t.Requests = mergedRequests(requestsOf(t.Requests, t.Steps), requestsOf(o.Requests, o.Steps))
	t.Causes.Merge(o.Causes)
	t.Steps.Merge(o.Steps)
	t.Failures.Merge(o.Failures)
	return true
}

// mergedMeasured returns the measured part of two tallies together, or nil if both are measured as a whole. It changes
// neither tally.
func mergedMeasured(a, b *Tally) *Tally {
	if a.Measured == nil && b.Measured == nil {
		return nil
	}
	sum := &Tally{}
	for _, t := range [...]*Tally{a, b} {
		part := *t
		if t.Measured != nil {
			part = *t.Measured
		}
		part.Failures, part.Measured = nil, nil
		sum.Merge(&part)
	}
	return sum
}

// IsZero reports whether nothing was counted.
func (t *Tally) IsZero() bool {
	m := &t.Measures
	return t.Counts.IsZero() && !t.HasIterations() && m.Latency.count|m.Service.count|m.SendLag.count == 0
}

// Clone returns a copy that shares no memory with t.
func (t *Tally) Clone() Tally {
	var measured *Tally
	if t.Measured != nil {
		measured = new(t.Measured.Clone())
	}
	return Tally{
		t.Counts, t.Measures.Clone(), slices.Clone(t.Causes), t.Steps.Clone(), t.Requests.Clone(),
		slices.Clone(t.Failures), measured, t.Waiting.Clone(),
	}
}

// Reset empties the tally and keeps its memory.
func (t *Tally) Reset() {
	t.Counts = Counts{}
	t.Measures.Reset()
	t.Causes = t.Causes[:0]
	t.Steps, t.Requests, t.Failures, t.Measured, t.Waiting = nil, nil, nil, nil, nil
}

// Fields implements wire.Message.
func (t *Tally) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &t.Counts)
	wire.Nested(c, 2, &t.Measures)
	wire.List(c, 3, (*[]Cause)(&t.Causes))
	wire.List(c, 4, (*[]Step)(&t.Steps))
	wire.Optional(c, 5, &t.Requests)
	wire.List(c, 6, (*[]Failure)(&t.Failures))
	wire.Optional(c, 7, &t.Measured)
	wire.List(c, 8, (*[]Step)(&t.Waiting))
}
