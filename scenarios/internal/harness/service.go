package harness

import (
	"cmp"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
)

// Service is a target that all workers share. Its times count from the start of each workflow's plan.
type Service struct {
	Latency time.Duration
	Stalls  []load.Stall
	// StallsOnly names the only worker whose requests meet the Stalls. If it is empty, the requests of all workers do.
	StallsOnly string
	// Interval is the least time between two responses, so that further requests queue up. 0: there is no queue.
	Interval time.Duration
	Trouble  Trouble

	mu   detector.Mutex
	free time.Duration // when the queue is empty, by the World's clock
}

// Trouble is a period in which a Service fails some requests quickly.
type Trouble struct {
	Kind      TroubleKind
	From, For time.Duration
	// These select the requests; an empty field selects all.
	Workflow, Step string
	OfOneUser      bool // the first user of each worker, as with a locked account
}

// TroubleKind is how requests fail.
type TroubleKind string

// The kinds of trouble.
const (
	FailsFast TroubleKind = "responds with 500"
	Refuses   TroubleKind = "refuses connections"
	Crashes   TroubleKind = "crashes" // it also resets the connections of the requests that it was working on
	NoSockets TroubleKind = "is out of reach for lack of sockets"
)

// respond decides the Outcome, the Status and the duration of a request. at is when it is sent, counted from the start
// of its workflow's plan. respond returns the cause of a failure without a response, or "".
func (s *Service) respond(r *invariant.Request, at, timeout time.Duration) (cause string) {
	const quickly = 5 * time.Millisecond
	t := &s.Trouble
	isMeant := t.Kind != "" && cmp.Or(t.Workflow, r.Stream.Workflow) == r.Stream.Workflow &&
		cmp.Or(t.Step, r.Step) == r.Step && (!t.OfOneUser || r.User == 0)
	if isMeant && t.From <= at && at < t.From+t.For {
		r.Outcome, r.Takes = stats.Failed, quickly
		switch t.Kind {
		case FailsFast:
			r.Status = 500
			return ""
		case NoSockets:
			r.Outcome = stats.NotSent
			return load.CauseNoFiles
		default:
			return "connection refused"
		}
	}
	takes := s.Latency + s.queue(r.Received)
	for _, stall := range s.Stalls {
		if end := stall.From + stall.For; stall.From <= at && at < end && cmp.Or(s.StallsOnly, r.Worker) == r.Worker {
			takes += end - at
			if stall.Drops {
				takes = time.Hour
			}
		}
	}
	switch {
	case isMeant && t.Kind == Crashes && at < t.From && t.From < at+min(takes, timeout):
		r.Outcome, r.Takes = stats.Unknown, t.From-at
		return "connection reset"
	case takes > timeout:
		r.Outcome, r.Takes = stats.Unknown, timeout
		return load.CauseTimeout
	}
	r.Outcome, r.Status, r.Takes = stats.OK, 200, takes
	return ""
}

// queue returns how long a request waits for earlier requests.
func (s *Service) queue(now time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	wait := max(s.free-now, 0)
	s.free = now + wait + s.Interval
	return wait
}
