package load

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/strictmath"
)

// Script is the behavior of the simulated target of a Scripted engine. The zero value responds at once with 200.
type Script struct {
	Latency time.Duration // minimum time of every response: 0 to 10 min
	Tail    time.Duration // mean of an added exponential tail, which is cut at 20 times the mean: 0 to 1 min
	// Of 10,000 requests, drawn at random, Failed get the status 500 and Unknown get no response. A request without a
	// response ends at the target's timeout, like every request whose response takes longer than that.
	Failed, Unknown uint32
	// Unsent is how many of 10,000 requests are not sent, as if the load generator had run out of file descriptors.
	Unsent uint32
	// Stalls delay the responses to all requests that are sent during them until the stall ends; at most 64.
	Stalls []Stall
	// PanicAt and HangAt are arrivals of a plan, counted from 1; 0 means never. At PanicAt, the engine's Run panics. At
	// HangAt, it hangs and does not return even when it is stopped, which is meant only for a simulated World.
	PanicAt, HangAt uint64
	// BreakAt is the arrival after which the engine fails: Run returns ErrBroken. 0: never.
	BreakAt uint64
}

// ErrBroken is returned by a Scripted engine whose Script has a BreakAt.
var ErrBroken = errors.New("scripted engine: broken, as told")

// Stall is a period in which the target does not respond.
type Stall struct {
	From  time.Duration // since the plan's start
	For   time.Duration
	Drops bool // the requests of that period never get a response
}

func (s Script) validate() error {
	switch {
	case s.Latency < 0 || s.Latency > MaxTimeout:
		return invalid("script.latency", s.Latency, "0 to 10m")
	case s.Tail < 0 || s.Tail > time.Minute:
		return invalid("script.tail", s.Tail, "0 to 1m")
	case uint64(s.Failed)+uint64(s.Unknown)+uint64(s.Unsent) > 10_000:
		return invalid("script.failed", s.Failed, "at most 10000 together with unknown and unsent")
	case len(s.Stalls) > 64:
		return invalid("script.stalls", len(s.Stalls), "at most 64")
	}
	for _, stall := range s.Stalls {
		if stall.From < 0 || stall.For < 0 || stall.From > MaxDuration || stall.For > MaxDuration {
			return invalid("script.stalls", stall, "times from 0 to 720h")
		}
	}
	return nil
}

// play determines the result of a request. The random draws depend only on the script, not on times.
func (s Script) play(random *rand.Rand, start, planned, sent core.Instant, timeout time.Duration) Sample {
	takes := s.Latency
	if s.Tail > 0 {
		takes += time.Duration(min(strictmath.ExpFloat64(random), 20) * float64(s.Tail))
	}
	sample := Sample{Planned: planned, Sent: sent, Outcome: stats.OK, Status: 200}
	if s.Failed+s.Unknown+s.Unsent > 0 {
		switch draw := random.Uint32N(10_000); {
		case draw >= 10_000-s.Unsent:
			sample.Outcome, sample.Reason, sample.Cause = stats.NotSent, stats.NoResources, CauseNoFiles
			sample.Status, sample.End = 0, sent
			return sample
		case draw < s.Failed:
			sample.Outcome, sample.Status = stats.Failed, 500
		case draw < s.Failed+s.Unknown:
			takes = core.Forever
		}
	}
	takes += s.stallDelay(sent.Sub(start))
	if takes < 0 || takes > timeout {
		sample.Outcome, sample.Status, sample.Cause, takes = stats.Unknown, 0, CauseTimeout, timeout
	}
	sample.End = sent.Add(takes)
	return sample
}

// stallDelay returns how long the stalls delay the response to a request that is sent at this time since the plan's
// start.
func (s Script) stallDelay(sent time.Duration) (longest time.Duration) {
	for _, stall := range s.Stalls {
		if end := stall.From + stall.For; stall.From <= sent && sent < end {
			if stall.Drops {
				return MaxDuration
			}
			longest = max(longest, end-sent)
		}
	}
	return longest
}
