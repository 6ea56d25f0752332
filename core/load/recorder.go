package load

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Recorder records what an engine measures. Its methods may be called from any number of goroutines at once and do
// not wait. Every arrival of a plan is recorded once: as Released and later Done, or as NotStarted.
type Recorder interface {
	// Released counts n more arrivals as released, that is, started. It is called before any of them is Done.
	Released(n int)
	// NotStarted counts n more arrivals as not sent, because the maximum number of requests was in flight.
	NotStarted(n int)
	// Done records how one request ended. The sample belongs to the window in which Done is called.
	Done(s Sample)
}

// StepRecorder is a Recorder that also counts the steps of an iteration. An iteration is one arrival: however many
// requests it sends, it is Released and Done once.
type StepRecorder interface {
	Recorder
	// Step records how one step ended, before the iteration is Done. Planned is when the step started.
	Step(name string, s Sample)
}

// RequestRecorder is a StepRecorder that also counts requests when they are sent, and counts each request of an
// iteration separately.
type RequestRecorder interface {
	StepRecorder
	// Sending counts a request that is being sent now. step is "" outside of a step. The request's sample has Counted
	// set.
	Sending(step string)
	// Request records how one request of an iteration ended, before the iteration is Done. It is not called for an
	// iteration that sent nothing, which is Done as NotSent. Every other iteration records at least one request, and a
	// failed iteration records a failed request.
	Request(s Sample)
	// Active records how long an iteration took without its pauses, after its last request. That time is measured
	// even in a warm-up, so prefer Sample.Active.
	Active(d time.Duration)
}

// ExchangeRecorder is a Recorder that wants to see some requests with their responses: Sample.Exchange.
type ExchangeRecorder interface {
	Recorder
	// WantsExchange reports whether a request with this outcome should have its Exchange. The request has ended, or
	// will certainly end, in this way. It is called for every request, so it must be fast.
	WantsExchange(step string, outcome stats.Outcome, status int, cause string) bool
}

// Exchange is a request and its response.
type Exchange struct {
	stats.Exchange
	// Before is the exchange whose response was a redirect to this request, if the recorder wanted it.
	Before *Exchange

	isRedacted bool
}

// Sample is one request that ended: it got a response, failed or was given up. Its Outcome is
//
//	OK       a response with a status under 400
//	Failed   a response with another status, or certainly not sent: refused, no such host
//	Unknown  sent, without a complete response: timed out, connection broken
//	NotSent  certainly not sent, for a reason on the load generator's side: Reason
//	Interrupted  sent, and given up because the load was stopped
type Sample struct {
	Planned core.Instant // when the schedule planned it
	Sent    core.Instant // when it was sent; never before Planned
	End     core.Instant // when it ended
	Outcome stats.Outcome
	Status  int // the status of the response; 0 if there is no response

	Reason   stats.Reason // if NotSent: stats.NoResources, or stats.Cancelled when the load was stopped
	Cause    string       // what happened, if Status does not show it: one of a small number of fixed texts
	Err      error        // an example of the cause, without secrets; formatted for few samples only; may be nil
	Followed uint32       // redirects that were followed, each with its own request
	// The number of the user who sent it, in a closed plan (with a fixed set of users) of a scripted engine.
	User    uint32
	Counted bool   // it was counted when it was sent: see RequestRecorder.Sending
	Resent  uint32 // how often it was sent again because the target certainly had not processed it
	// Renewals is 1 for a response that ends its user's session (Step.RenewOn). An iteration has the sum.
	Renewals uint32
	// A poll that is not the last try of its step is recorded twice: as Held when its response has arrived, and as
	// Settled, with its outcome, when the step has ended.
	Held, Settled bool

	// What was transferred for this request, as on the network: with headers and TLS.
	BytesSent     uint64
	BytesReceived uint64
	Connected     uint32 // connections that were made
	Reused        uint32 // requests that were sent over a connection that existed before

	Active   time.Duration // how long an iteration took without its pauses; 0 for a request
	Offset   time.Duration // of a step: from the planned start of its iteration to Planned
	Phases   stats.Phases  // from Sent to End; zero if they were not measured
	Exchange *Exchange     // nil unless an ExchangeRecorder wants it
	Values   ValueSource   // the values that the request used; may be nil; valid only while it is recorded
}

// Causes that all engines name alike.
const (
	CauseTimeout = "timeout waiting for the answer"
	CauseStopped = "load stopped before the answer"
	CauseNoFiles = "too many open files on the load generator"
)

// Measured returns the sample for statistics. Latency starts at the planned instant: it is how long a user who
// arrived then waited, so a stalled target cannot hide its delay. A large SendLag means that the generator is
// saturated, not the target.
func (s Sample) Measured() stats.Sample {
	started := uint32(0)
	if !s.Counted && s.Outcome != stats.NotSent {
		started = 1
	}
	return stats.Sample{
		Outcome: s.Outcome,
		Latency: s.End.Sub(s.Planned),
		Service: s.End.Sub(s.Sent),
		SendLag: s.Sent.Sub(s.Planned),
		Reason:  s.Reason,
		Status:  s.Status, Cause: s.Cause, Err: s.Err, Followed: s.Followed, Resent: s.Resent,
		BytesSent: s.BytesSent, BytesReceived: s.BytesReceived, Connected: s.Connected, Reused: s.Reused,
		Renewals: s.Renewals, Held: s.Held, Settled: s.Settled, Started: started, Phases: s.Phases,
	}
}
