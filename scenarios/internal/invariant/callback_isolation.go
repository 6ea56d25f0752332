package invariant

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
	"github.com/windtunnel/windtunnel/sim/check"
)

// callbackIsolation checks that a client's subscriptions do not affect each other. No task calls the callbacks of two
// subscriptions, and no task that calls callbacks receives pushes: otherwise a slow callback would delay all later
// deliveries. The causes of each delivery are traced back to the push's arrival, and must not include a task of another
// subscription.
//
// A delivery must follow within the gate's push interval + 100 ms of the arrival, or of the return of the
// subscription's own callback, however long the callbacks of other subscriptions sleep. Time in which the client was
// paused or its tasks were delayed does not count. Over TCP, tasks, causes and delays are unknown: there the invariant
// only checks that what is delivered has arrived.
type callbackIsolation struct {
	timing               // measures durations in a simulation, without the injected delays
	bound  time.Duration // the longest time that a delivery may take
	// cause returns the cause of a trace event, and its lane: the trace's name for its task. It is nil if causes are
	// unknown.
	cause         func(id uint64) (uint64, string)
	subscriptions orderedMap[subscriptionKey, delivery]
	tasks         map[taskKey]*delivery
	lanes         map[string]*delivery // by the name that the trace gives to the task of the callbacks
}

type taskKey struct {
	life // the incarnation of the task's node
	task string
}

// delivery is the state of one subscription.
type delivery struct {
	key     subscriptionKey
	calling bool      // a callback is running
	closed  bool      // waiting pushes are still delivered, but no later pushes
	free    stopwatch // time since the subscription's last callback returned
	waiting []arrival // received by the session, not delivered yet
}

// arrival is a push that a session has received.
type arrival struct {
	number uint64
	id     uint64 // the id of the arrival's event in the trace
	since  stopwatch
}

func newCallbackIsolation(a *Audit) check.Invariant {
	c := &callbackIsolation{
		timing: a.timing(),
		bound:  withClockDrift(min(a.Gate.PushInterval, gateconfig.Default().PushInterval)) + 100*time.Millisecond,
		tasks:  map[taskKey]*delivery{}, lanes: map[string]*delivery{},
	}
	if a.World != nil && !a.WithoutCauses {
		a.World.RememberCauses(1 << 16)
		c.cause = a.World.Cause
	}
	return c
}

// Name implements check.Invariant.
func (c *callbackIsolation) Name() string { return "callback isolation" }

// Observe implements check.Invariant.
func (c *callbackIsolation) Observe(o check.Observation) error {
	session := func(job string) sessionKey { return sessionKey{life{o.Node, o.Incarnation}, job} }
	switch f := o.Event.(type) {
	case fact.Subscribed:
		key := subscriptionKey{session(f.Job), f.Subscription}
		*c.subscriptions.get(key) = delivery{key: key}
	case fact.Unfollowed: // the client has closed the session, or stopped renewing its subscription
		for _, h := range c.subscriptions.order {
			h.closed = h.closed || h.key.sessionKey == session(f.Job) && !f.Open
		}
	case fact.PushIn:
		if busy := c.tasks[taskKey{life{o.Node, o.Incarnation}, o.Task}]; busy != nil && o.Task != "" {
			return fmt.Errorf("%s: push %d of job %s is taken in by the task that calls %s",
				o.Node, f.Number, f.Job, busy.key.name)
		}
		if !f.Known && !f.Skipped {
			c.queue(session(f.Job), f.Number, o)
		}
	case fact.HandedOver: // a subscription's task is about to call its callback
		return c.deliver(c.subscriptions.get(subscriptionKey{session(f.Job), f.Subscription}), f, o)
	case fact.CallbackEnded:
		h := c.subscriptions.get(subscriptionKey{session(f.Job), f.Subscription})
		h.calling, h.free = false, c.startStopwatch(o.Node, o.At)
	default:
		return errIgnored
	}
	return nil
}

// queue records that a push waits for all subscriptions of its session.
func (c *callbackIsolation) queue(session sessionKey, number uint64, o check.Observation) {
	for _, h := range c.subscriptions.order {
		if h.key.sessionKey == session && !h.closed {
			h.waiting = append(h.waiting, arrival{number, o.ID, c.startStopwatch(o.Node, o.At)})
		}
	}
}

func (c *callbackIsolation) deliver(h *delivery, f fact.HandedOver, o check.Observation) error {
	if err := c.assignTask(h, o); err != nil {
		return err
	}
	if len(h.waiting) == 0 {
		return fmt.Errorf("%s: %s is handed push %d of job %s, which did not arrive",
			o.Node, h.key.name, f.Number, f.Job)
	}
	if err := c.checkDelay(h, o.At); err != nil {
		return err
	}
	oldest := h.waiting[0]
	handed := 0
	for handed < len(h.waiting) && h.waiting[handed].number <= f.Number {
		oldest = h.waiting[handed]
		handed++
	}
	h.waiting = append(h.waiting[:0], h.waiting[handed:]...)
	h.calling = true
	return c.traceCauses(h, oldest.id, o.ID)
}

// assignTask records which task calls a subscription's callbacks. It does nothing on real nodes, which do not record
// the task that notes a fact.
func (c *callbackIsolation) assignTask(h *delivery, o check.Observation) error {
	if o.Task == "" {
		return nil
	}
	task := taskKey{life{o.Node, o.Incarnation}, o.Task}
	if other := c.tasks[task]; other != nil && other != h {
		return fmt.Errorf("%s: one task calls %s of job %s and %s of job %s",
			o.Node, other.key.name, other.key.job, h.key.name, h.key.job)
	}
	c.tasks[task] = h
	if c.cause != nil {
		step, _ := c.cause(o.ID)
		_, lane := c.cause(step)
		c.lanes[lane] = h
	}
	return nil
}

// traceCauses looks for another subscription's task among the causes between a push's arrival and its delivery.
func (c *callbackIsolation) traceCauses(h *delivery, arrived, id uint64) error {
	if c.cause == nil {
		return nil
	}
	for id > arrived {
		cause, lane := c.cause(id)
		if other := c.lanes[lane]; other != nil && other != h {
			return fmt.Errorf(
				"%s: among the causes of a hand-over to %s of job %s is the callback of %s of job %s",
				h.key.node, h.key.name, h.key.job, other.key.name, other.key.job)
		}
		id = cause
	}
	return nil
}

// checkDelay returns an error if an idle subscription has waited too long for a push.
func (c *callbackIsolation) checkDelay(h *delivery, at time.Duration) error {
	if !c.canMeasure() || h.calling || len(h.waiting) == 0 || !c.isRunning(h.key.life) {
		return nil
	}
	since := h.waiting[0].since
	if h.free.at > since.at {
		since = h.free
	}
	// The node's own delays do not count toward the time taken.
	if taken := c.netElapsed(since, h.key.node, at); taken > c.bound {
		return fmt.Errorf("%s: push %d of job %s waits for %s for %v, must be handed over within %v",
			h.key.node, h.waiting[0].number, h.key.job, h.key.name, taken, c.bound)
	}
	return nil
}

// Scan implements check.Scanner. It finds pushes that are never delivered.
func (c *callbackIsolation) Scan() error {
	if !c.canMeasure() {
		return nil
	}
	for _, h := range c.subscriptions.order {
		if err := c.checkDelay(h, c.now()); err != nil {
			return err
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *callbackIsolation) End() error { return nil }
