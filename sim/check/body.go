package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/goroutines"
	"github.com/windtunnel/windtunnel/internal/simlib/natives"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// bodyInterval is how often the body is checked for a deadlock until it returns. The body is the test's function that
// defines a scenario.
const bodyInterval = 100 * time.Millisecond

// awaitBody waits for the end of the body.
//
// A body must not wait for a deferred call of a task that was alive when its World's run ended: these calls run after
// the body has returned, so it would wait forever. The runtime does not show who would unblock a goroutine. So if the
// body is blocked for as long as a step may last, and none of its own goroutines is active, awaitBody closes the Worlds
// early, which runs the deferred calls. If that unblocks the body, the run fails.
func (r *Run) awaitBody(done <-chan struct{}) {
	if natives.Probed != nil { // Package probe checks this run in a synctest bubble, where a timer would use fake time.
		<-done
		return
	}
	timer := time.NewTimer(bodyInterval)
	defer timer.Stop()
	var since time.Time // when all Worlds were first seen to have returned, or the last check of the body
	for {
		select {
		case <-done:
			return
		case now := <-timer.C:
			timer.Reset(bodyInterval)
			limit, returned := r.worldsReturned()
			switch {
			case !returned:
				since = time.Time{}
			case since.IsZero():
				since = now
			case now.Sub(since) >= limit:
				since = now
				state, stack, descendants := r.bodyState()
				if waitsForOther(state) && !slices.ContainsFunc(descendants, isAtWork) {
					r.unblockBody(done, limit, stack)
					return
				}
			}
		}
	}
}

// worldsReturned reports whether the run has Worlds, and all have returned from Run. limit is the time that one of
// their steps may last.
func (r *Run) worldsReturned() (limit time.Duration, returned bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.worlds {
		if !w.Returned() {
			return 0, false
		}
		limit = max(limit, w.StepLimit())
	}
	return limit, len(r.worlds) > 0
}

// bodyState returns the state and stack of the body's goroutine, and the states of the goroutines it has started.
func (r *Run) bodyState() (state, stack string, descendants []string) {
	return goroutines.Family(fmt.Sprintf("check.(*Run).call(%p", r))
}

// waitsForOther reports whether a goroutine in this state can only be unblocked by another goroutine.
func waitsForOther(state string) bool {
	for _, waiting := range [...]string{"chan ", "select", "sync.", "semacquire"} {
		if strings.HasPrefix(state, waiting) {
			return true
		}
	}
	return false
}

// isAtWork reports whether a goroutine in this state continues by itself. A suspended task is a "coroutine". A
// goroutine in "semacquire" waits for the runtime, as at the start of a garbage collection.
func isAtWork(state string) bool {
	isIdle := waitsForOther(state) || strings.HasPrefix(state, "coroutine") || strings.HasPrefix(state, "IO wait")
	return !isIdle || strings.HasPrefix(state, "semacquire")
}

// unblockBody runs the deferred calls of all tasks, and fails the run if that lets the body continue.
func (r *Run) unblockBody(done <-chan struct{}, limit time.Duration, stack string) {
	_ = r.close() // the run has failed already
	// On a busy machine, a body that can continue may not get its turn within the limit.
	if state, _, _ := r.bodyState(); waitsForOther(state) {
		select {
		case <-done:
		case <-time.After(max(limit, bodyInterval)):
			r.mu.Lock()
			r.ended = false // the body is blocked on something other than a deferred call, and may still fail
			r.mu.Unlock()
			<-done
			return
		}
	}
	<-done
	frames := panicFrames(stack)
	where := panicSite(frames)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failure == nil {
		r.failure = &explore.Failure{
			Key: where.key, Function: where.function, Stack: stackText(frames), Blocked: true,
			Message: "the body waits for a deferred call of a task that was running when the World's run ended; such " +
				"calls run after the body has returned: wait inside the World, in a workload task, or not at all",
		}
	}
}
