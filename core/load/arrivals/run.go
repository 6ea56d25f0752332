package arrivals

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
)

// MaxBurst is the maximum number of arrivals that are released (started) between two calls of load.Assignment.Gate, the
// function that decides whether load may still be sent.
const MaxBurst = 256

// Arrival is one arrival of a plan.
type Arrival struct {
	Planned core.Instant // when it is due
	Number  uint64       // the arrival's number in the whole plan: see load.Plan.Number
	User    uint32       // the user's index in this part of a closed plan (a plan with a set of users), from 0

	pause *time.Duration // nil in an open plan, whose arrivals follow a rate
}

// PauseAfter lets the user pause before the next iteration, in addition to the plan's own pause. It has no effect in an
// open plan, where each user has one iteration.
func (a Arrival) PauseAfter(d time.Duration) {
	if a.pause != nil {
		*a.pause = d
	}
}

// Run calls do for each arrival of an assignment, in any number of goroutines at once. do must record how the arrival
// ended; Run records which arrivals were released, and which were not started. It returns like load.Engine.Run, once
// every call of do has returned. When the assignment's drain time is over, it calls abandon, after which do must return
// soon.
func Run(
	ctx context.Context, env core.Env, a load.Assignment, to load.Recorder, do func(Arrival), abandon func(),
) error {
	var stopped error
	var recorded <-chan struct{}
	if a.Plan.Closed {
		recorded, stopped = runUsers(ctx, env, a, to, do)
	} else {
		workers := newPool(a.InFlight(), do)
		stopped = pace(ctx, env, a, to, workers)
		recorded = workers.close()
	}
	if stopped == nil {
		select {
		case <-recorded:
			return nil
		case <-ctx.Done():
		}
	}
	select {
	case <-recorded:
	case <-time.After(a.Drain):
	}
	abandon()
	<-recorded
	return stopped
}

// pace releases every arrival at its time. It returns nil after the last arrival, or the reason why it had to stop.
func pace(ctx context.Context, env core.Env, a load.Assignment, to load.Recorder, workers *pool) error {
	alarm := newAlarm(ctx, env)
	defer alarm.close()
	pacer := a.Pacer()
	for !pacer.Finished() {
		for due := pacer.Due(env.Now()); ; {
			if err := a.MayRelease(ctx); err != nil {
				return err
			}
			n := min(due, MaxBurst)
			release(n, pacer, to, workers)
			due -= n
			if due == 0 {
				break
			}
		}
		if !pacer.Finished() {
			alarm.wait(ctx, pacer.Wait(env.Now())) // the loop checks whether the context has ended
		}
	}
	return nil
}

// release releases the next n arrivals, as far as the maximum in flight allows.
func release(n uint64, pacer *load.Pacer, to load.Recorder, workers *pool) {
	started := min(n, uint64(workers.free()))
	if started > 0 {
		to.Released(int(started))
	}
	for range started {
		number := pacer.Number()
		workers.give(Arrival{Planned: pacer.Take(), Number: number})
	}
	if rest := n - started; rest > 0 {
		pacer.Skip(rest)
		to.NotStarted(int(rest))
	}
}
