package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// pollInterval is the virtual time between two calls of a condition. A test can observe nodes only by sending them
// requests, so it cannot check after every step as package check does.
const pollInterval = 50 * time.Millisecond

// runBegan is the wall-clock time at which the run began.
var runBegan = control.Began()

// sinceRunBegan returns the virtual time since the run began.
func sinceRunBegan() time.Duration { return time.Since(runBegan) }

// NewHistory returns an empty history for the operations of clients, with the times of the run. Leave an operation open
// if its request fails without a definite response: it may have taken effect.
func (c *Cluster) NewHistory() *check.History {
	return check.NewHistory(func() (uint64, time.Duration) { return 0, sinceRunBegan().Round(time.Microsecond) })
}

// Linearizable fails the test under a name, and ends it, if no order of the operations explains their responses. The
// report has the first wrong response, and the operations that contradict it. Package sim/check/model has models.
//
// An open operation counts only where a response depends on it. The check has a budget of about four million steps of
// the model. A history that needs more is undecided, which is no failure: the search counts these runs under "reached",
// as "undecided: " and the name. Record fewer operations then, or use more keys.
//
// A history in which no operation has returned is undecided, too. If the run without faults has only such histories,
// the test fails, because it checks nothing.
func (c *Cluster) Linearizable(name string, model porcupine.Model, h *check.History) {
	c.t.Helper()
	judged := make(chan story.Story)
	go func() {
		records.Exempt(true) // the check is not part of what is tested, and is not delayed
		judged <- story.Story{Outcome: check.Execute(check.Settings{Keep: trace.All}, func(r *check.Run) {
			r.Linearizable(name, model, h, -1)
		})}
	}()
	s := <-judged
	if len(s.Outcome.Unknown) > 0 {
		c.countUndecided(name, fmt.Sprintf("the %d operations have too many possible orders", h.Len()))
	}
	if s.Outcome.Failure != nil {
		c.failInvariant(name, s.Outcome.Failure.Message+"\n"+s.Contradictions())
		c.t.FailNow()
	}
	if len(s.Outcome.Unknown) == 0 && slices.ContainsFunc(s.Outcome.Judged, hasResponse) {
		recordHeld("Linearizable", name)
	}
	c.requireResponse(name, h)
}

func hasResponse(j explore.Judged) bool {
	return slices.ContainsFunc(j.Operations, func(op trace.Operation) bool { return op.Ending == trace.Returned })
}

// heldChecks lists the checks that this process has reported as passed. When it is full, no more are reported. It is an
// array without a lock, because recording must not change the schedule, and a search runs one goroutine at a time.
var heldChecks [1024]struct{ method, name string }

// recordHeld tells the search that a check has held, at most once per check in a run. method is the method of Cluster
// that has made the check, such as "Always".
//
//go:norace
func recordHeld(method, name string) {
	for i := range heldChecks {
		switch check := &heldChecks[i]; {
		case check.method == "":
			check.method, check.name = method, name
			records.Held.Send(name, method)
			return
		case check.method == method && check.name == name:
			return
		}
	}
}

// hasHeld reports whether recordHeld has recorded a check.
//
//go:norace
func hasHeld(method, name string) bool {
	for i := range heldChecks {
		if heldChecks[i].method == method && heldChecks[i].name == name {
			return true
		}
	}
	return false
}

// sendGap tells the search what a run has not checked. Build its texts without package fmt, whose sync.Pool could
// change the schedule. It is a variable so that tests can replace it.
var sendGap = records.Gap.Send

// countUndecided counts a run in which a check has no verdict.
func (c *Cluster) countUndecided(name, reason string) {
	c.t.Helper()
	c.t.Logf("%s: undecided, %s", name, reason)
	// Call Reachable through a variable, because `windtunnel test` would list a direct call as a coverage state that
	// some run must reach.
	count := assert.Reachable
	count("undecided: " + name)
}

// Always calls holds every 50 ms of virtual time, in a goroutine of its own, until the test ends. The first error fails
// the test under the name. holds may send requests to nodes, and must allow for nodes that do not respond.
//
// There is no final call, because the test's context and clients may be closed by then. So the search lists the final
// state as not checked, unless the test ends with a call of Eventually under the same name.
func (c *Cluster) Always(name string, holds func() error) {
	ended := make(chan struct{})
	c.t.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		for {
			if err := holds(); err != nil {
				c.failInvariant(name, err.Error())
				return
			}
			recordHeld("Always", name)
			select {
			case <-c.t.Context().Done():
				if !hasHeld("Eventually", name) {
					sendGap(`"`+name+`" at the end of `+c.t.Name(), "end the test with Eventually under that name")
				}
				return
			case <-time.After(pollInterval):
			}
		}
	}()
}

// Eventually calls holds every 50 ms of virtual time until it returns nil. If no call that begins within the time limit
// succeeds, it fails the test under the name, with the last error, and ends the test. Call Calm first. If the call that
// succeeds returns late, the search lists the time limit as not checked.
func (c *Cluster) Eventually(name string, within time.Duration, holds func() error) {
	c.t.Helper()
	for deadline := time.Now().Add(within); ; time.Sleep(min(pollInterval, time.Until(deadline))) {
		err := holds()
		if err == nil {
			recordHeld("Eventually", name)
			if within > 0 && time.Now().After(deadline) {
				sendGap(`the time limit of "`+name+`", which has held only after it`,
					"give the requests of Eventually a timeout, or allow more time")
			}
			return
		}
		if !time.Now().Before(deadline) {
			c.failInvariant(name, fmt.Sprintf("not so within %v: %v", within, err))
			c.t.FailNow()
		}
	}
}

// failInvariant fails the test under the name of an invariant.
func (c *Cluster) failInvariant(name, message string) {
	c.t.Helper()
	message = strings.TrimSpace(message)
	records.Broken.Send(name, message)
	c.t.Errorf("invariant %q is broken: %s", name, message)
}
