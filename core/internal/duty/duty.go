// Package duty checks two rules for every role, such as gate, manager or worker. What the role's state says about a
// peer (a belief) must be backed by a message, and the role must retry a call until it gets a response.
//
// Calls observes the role's rpc.Node, and collects Evidence from the messages themselves, because the role's own
// bookkeeping may have the bug. A role lists its beliefs, and declares an Owed call when its state begins to require
// that call. Only simulated nodes use this package, so it is not safe for concurrent use.
package duty

import (
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Call is a call that a node makes.
type Call struct {
	To             core.Address
	Sent           core.Instant
	Request, Reply wire.Message
	Err            error
}

// Answered reports whether the peer has replied, or has refused permanently.
func (c Call) Answered() bool { return c.Err == nil || rpc.IsPermanent(c.Err) }

// Calls is the rpc.Observer of a role.
type Calls struct {
	Evidence
	onCall, onReturn func(Call)
	onRespond        func(request, reply wire.Message, err error)
	unanswered       []*Owed
}

// NewCalls returns the observer of a role, which passes each call, its result and each response on to the role's rules.
func NewCalls(env core.Env, onCall, onReturn func(Call), onRespond func(_, _ wire.Message, _ error)) *Calls {
	return &Calls{Evidence: Evidence{clock: env}, onCall: onCall, onReturn: onReturn, onRespond: onRespond}
}

// Owed is a call that a task has to repeat until it gets a response.
type Owed struct {
	Name, Task string          // the names of the obligation, and of the task that must make the call
	Is         func(Call) bool // reports whether a call is the owed call
	Needless   func() bool     // reports that nobody needs the response any more
	Awaited    func() bool     // reports that the role has not handled the response yet; may be nil
	Early      func() bool     // reports that the call has to wait for another obligation; may be nil

	answered bool
}

// Owe records that the role now has to make a call. The run fails if no task serves that obligation.
func (c *Calls) Owe(rules core.Rules, o Owed) {
	c.unanswered = append(c.unanswered, &o)
	rules.Owe(core.Obligation{
		Name: o.Name, Subject: o.Task,
		Done:   func() bool { return o.Needless() || o.answered && (o.Awaited == nil || !o.Awaited()) },
		Served: func() bool { return o.Early != nil && o.Early() || rules.Runs(o.Task) },
	})
}

// Where returns an Owed.Is for the requests of one type.
func Where[T wire.Message](matches func(T) bool) func(Call) bool {
	return func(c Call) bool {
		request, is := c.Request.(T)
		return is && matches(request)
	}
}

// Calling implements rpc.Observer.
func (c *Calls) Calling(to core.Address, request wire.Message) func(wire.Message, error) {
	sent := c.clock.Now()
	c.onCall(Call{To: to, Sent: sent, Request: request})
	return func(reply wire.Message, err error) {
		call := Call{To: to, Sent: sent, Request: request, Reply: reply, Err: err}
		c.returned(call)
		c.unanswered = slices.DeleteFunc(c.unanswered, func(o *Owed) bool {
			o.answered = o.Is(call) && call.Answered()
			return o.answered || o.Needless()
		})
		c.onReturn(call)
	}
}

// Receiving is called by package rpc before the role handles a request or a notification.
func (c *Calls) Receiving(request wire.Message) { c.received(request) }

// Notified is called by package rpc with the result of rpc.Notify.
func (c *Calls) Notified(m wire.Message, err error) { c.notified(m, err) }

// Responding implements rpc.Observer.
func (c *Calls) Responding(request, reply wire.Message, err error) {
	c.responded(request, err)
	c.onRespond(request, reply, err)
}
