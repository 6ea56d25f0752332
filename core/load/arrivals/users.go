package arrivals

import (
	"context"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
)

// users releases (starts) the iterations of a closed plan, in which a fixed set of users wait for their responses. Each
// user has a goroutine, from its first iteration on. A user whose next iteration is due at once releases that iteration
// itself, which saves two goroutine switches; pace releases all other iterations.
type users struct {
	ctx context.Context
	env core.Env
	a   *load.Assignment
	to  load.Recorder
	do  func(Arrival) // runs one iteration

	all     sync.WaitGroup
	work    []chan load.Turn // a channel for each user, whose Turns are its iterations; only pace changes the slice
	changed chan struct{}    // a user waits for pace, or has ended

	mu       sync.Mutex  // guards the fields below, and the calls of a.MayRelease
	crowd    *load.Crowd // decides when each user's next iteration is due
	inFlight int
	stopped  bool // nothing more is released
}

// runUsers releases the iterations of a closed plan until all users have ended, or returns the reason why it had to
// stop. recorded is closed once everything is recorded.
func runUsers(
	ctx context.Context, env core.Env, a load.Assignment, to load.Recorder, do func(Arrival),
) (recorded <-chan struct{}, stopped error) {
	u := &users{
		ctx: ctx, env: env, a: &a, to: to, do: do, crowd: a.Crowd(),
		work: make([]chan load.Turn, a.Plan.Users()), changed: make(chan struct{}, 1),
	}
	stopped = u.pace()
	for _, work := range u.work {
		if work != nil {
			close(work)
		}
	}
	done := make(chan struct{})
	go func() {
		u.all.Wait()
		close(done)
	}()
	return done, stopped
}

// pace releases iterations when they are due.
func (u *users) pace() error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		wait, ended, err := u.releaseDue()
		if ended {
			return err
		}
		timer.Reset(wait)
		select {
		case <-u.changed:
		case <-timer.C:
		case <-u.ctx.Done():
		}
	}
}

// releaseDue releases a burst of the iterations that are due, and returns the time until the next iteration. ended is
// true if there will be no further iteration: err then says why the run had to stop, or is nil if all users have ended.
func (u *users) releaseDue() (wait time.Duration, ended bool, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := u.env.Now()
	u.crowd.Update(now)
	next, waiting := u.crowd.Next()
	if !waiting && u.inFlight == 0 {
		return 0, true, nil
	}
	if u.ctx.Err() != nil || waiting && next.Planned <= now {
		if err := u.a.MayRelease(u.ctx); err != nil {
			u.stopped = true
			return 0, true, err
		}
	}
	for started := 0; started < MaxBurst && waiting && next.Planned <= now; started++ {
		u.to.Released(1)
		u.inFlight++
		u.start(u.crowd.Take())
		next, waiting = u.crowd.Next()
	}
	if !waiting {
		return time.Hour, false, nil
	}
	return max(next.Planned.Sub(u.env.Now()), 0), false, nil
}

// start passes an iteration to the goroutine of its user.
func (u *users) start(turn load.Turn) {
	if u.work[turn.User] == nil {
		work := make(chan load.Turn, 1)
		u.work[turn.User] = work
		u.all.Go(func() {
			var pause time.Duration
			for turn := range work {
				for again := true; again; {
					pause = 0
					u.do(Arrival{Planned: turn.Planned, Number: turn.Number, User: turn.User, pause: &pause})
					turn, again = u.ended(turn.User, pause)
				}
			}
		})
	}
	u.work[turn.User] <- turn
}

// ended plans the next iteration of a user, and releases it if it is due before all other iterations.
func (u *users) ended(user uint32, pause time.Duration) (next load.Turn, released bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := u.env.Now()
	u.crowd.Update(now)
	u.crowd.Ended(user, now.Add(pause))
	next, waiting := u.crowd.Next()
	if waiting && next.User == user && next.Planned <= now && !u.stopped && u.a.MayRelease(u.ctx) == nil {
		u.to.Released(1)
		return u.crowd.Take(), true
	}
	u.inFlight--
	select {
	case u.changed <- struct{}{}:
	default:
	}
	return next, false
}
