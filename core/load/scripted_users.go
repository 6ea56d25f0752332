package load

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// minIteration is the minimum time of an iteration of a user of the scripted engine, which only simulates its requests.
// Without it, virtual time would never advance with a target that responds at once.
const minIteration = time.Millisecond

// runUsers simulates a closed plan: a number of users, each of which starts its next iteration only after its previous
// iteration has ended. r is one run of the scripted engine. The Crowd has its users, and decides when their iterations
// start.
func (r *play) runUsers(ctx context.Context) error {
	crowd := r.a.Crowd()
	for {
		now := r.env.Now()
		crowd.Update(now)
		_, waiting := crowd.Next()
		if !waiting && len(r.inFlight) == 0 {
			return nil
		}
		// stopped is the reason to stop, if there is one: the context has ended, the script makes the engine fail, or
		// the engine's assignment, r.a, may send no more requests.
		stopped := context.Cause(ctx)
		if r.mustFail() {
			stopped = ErrBroken
		} else if waiting {
			stopped = r.a.MayRelease(ctx)
		}
		if stopped != nil {
			r.drain(now)
			return stopped
		}
		r.playUsers(crowd, now, waiting || r.a.MayRelease(ctx) == nil) // a user whose response is due starts again
		next, ok := r.nextOf(crowd)
		if !ok {
			return nil
		}
		// lookForChanges may bring the wake time forward, to poll for changes of the plan.
		wait := max(r.Step, r.lookForChanges(&crowd.plan, next).Sub(now))
		r.wakesAt = now.Add(wait)
		_ = r.env.Sleep(ctx, wait) // the loop checks whether the context has ended
	}
}

// playUsers starts and ends iterations in the order in which they are due, up to now.
func (r *play) playUsers(crowd *Crowd, now core.Instant, mayStart bool) {
	for !r.mustFail() {
		next, waiting := crowd.Next()
		switch {
		case len(r.inFlight) > 0 && r.inFlight[0].End <= now && (!waiting || r.inFlight[0].End <= next.Planned):
			sample := r.inFlight.pop()
			r.done(sample)
			crowd.Ended(sample.User, max(sample.End, sample.Planned.Add(minIteration)))
		case mayStart && waiting && next.Planned <= now:
			crowd.Take()
			// An iteration that became due after the planned wake time was delayed by the node, so it is sent late.
			sent := next.Planned
			if sent > r.wakesAt {
				sent = now
			}
			r.panicOrHangIfDue()
			if sample, pending := r.send(next.Planned, sent, now); pending {
				sample.User = next.User
				r.inFlight.push(sample)
			} else {
				crowd.Ended(next.User, sent.Add(minIteration))
			}
		default:
			return
		}
	}
}

// nextOf returns when the next iteration starts or ends. ok is false if there is none.
func (r *play) nextOf(crowd *Crowd) (at core.Instant, ok bool) {
	next, ok := crowd.Next()
	if len(r.inFlight) > 0 && (!ok || r.inFlight[0].End < next.Planned) {
		return r.inFlight[0].End, true
	}
	return next.Planned, ok
}
