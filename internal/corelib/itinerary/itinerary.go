// Package itinerary decides which steps of an iteration a user takes, and how long the user pauses after each. The
// engine for steps and the scenarios' simulated engine share these decisions.
//
// A step is taken in each iteration, only until it has succeeded (load.Step.Once), or again after an interval
// (load.Step.Every). The interval is a minimum: a step that is due waits for its turn in the next iteration. A [User]
// reads no clock and sends nothing, and is not safe for concurrent use.
package itinerary

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/generate"
)

// User is one user's way through the steps, over all of its iterations.
type User struct {
	steps []load.Step
	taken []taken // by step; nil until a Once step has succeeded
}

// taken says whether a Once step has succeeded, and when that request was sent.
type taken struct {
	ok bool
	at core.Instant
}

// New returns a user who has taken no step.
func New(steps []load.Step) User { return User{steps: steps} }

// Takes reports whether the user takes step i, which would be sent at an instant.
func (u *User) Takes(i int, at core.Instant) bool {
	if u.taken == nil || !u.taken[i].ok {
		return true
	}
	return u.steps[i].Every > 0 && at.Sub(u.taken[i].at) >= u.steps[i].Every
}

// Succeeded records the success of step i, and returns the pause after it.
func (u *User) Succeeded(i int, sent core.Instant, random *generate.Iteration) time.Duration {
	step := &u.steps[i]
	if step.Once {
		if u.taken == nil {
			u.taken = make([]taken, len(u.steps))
		}
		u.taken[i] = taken{true, sent}
	}
	return step.Spread.Pause(step.Pause, random)
}

// Failed returns the pause after step i has failed, which ends the iteration. It includes the pauses of the steps that
// are left out. Otherwise a user who fails would send far more requests than the others.
func (u *User) Failed(i int, now core.Instant, random *generate.Iteration) (pause time.Duration) {
	for k := i; k < len(u.steps); k++ {
		if step := &u.steps[k]; k == i || u.Takes(k, now.Add(pause)) {
			pause += step.Spread.Pause(step.Pause, random)
		}
	}
	return pause
}
