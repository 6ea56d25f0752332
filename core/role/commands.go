package role

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Commands is a queue of functions for the task that owns the state of a role, such as a manager or a worker. Any task
// may add to it; the owner runs the functions in order, one per RunNext.
type Commands struct {
	// Refused counts the functions that found the queue full.
	Refused atomic.Uint64

	env       core.Env
	config    CommandsConfig
	functions *core.Mailbox[func()]
}

// CommandsConfig configures Commands.
type CommandsConfig struct {
	Context    context.Context // ends when the owner stops, and then MustDo stops waiting
	Owner      string          // names the owner in errors, as in "worker w1"
	Bound      int             // functions that may wait, at least 1
	RetryAfter time.Duration   // between attempts of MustDo to add to the queue, over 0
}

// NewCommands returns an empty queue, which notifies wake of each added function.
func NewCommands(env core.Env, wake core.Signal, config CommandsConfig) *Commands {
	return &Commands{env: env, config: config, functions: core.NewMailbox[func()](wake, config.Bound)}
}

// RunNext runs the function that has waited longest. It returns false when none waits. Only the owner calls it.
func (c *Commands) RunNext() bool {
	f, ok := c.functions.TryTake()
	if ok {
		f()
	}
	return ok
}

// Do queues f for the owner. It returns false, and counts that, when the queue is full.
func (c *Commands) Do(f func()) bool {
	if c.functions.Put(f) {
		return true
	}
	c.Refused.Add(1)
	return false
}

// Offer is like Do, but leaves a quarter of the queue free. It is for messages that need no response and are sent
// again: a flood of them must not keep out calls, such as the dispatch of a job.
func (c *Commands) Offer(f func()) bool {
	if c.functions.Len() >= c.functions.Bound()-c.functions.Bound()/4 {
		c.Refused.Add(1)
		return false
	}
	return c.Do(f)
}

// Answer queues f, which responds to r, for the owner. When the queue is full, r fails with rpc.Busy.
func (c *Commands) Answer(r rpc.Responder, f func()) {
	if !c.Do(f) {
		r.Fail(rpc.Errorf(rpc.Busy, "%s: %d commands wait", c.config.Owner, c.functions.Bound()))
	}
}

// MustDo queues f for the owner, and waits while the queue is full, unless the owner has ended. It is for tasks
// whose result reaches the owner in no other way.
func (c *Commands) MustDo(f func()) {
	for !c.Do(f) {
		if c.env.Sleep(c.config.Context, c.config.RetryAfter) != nil {
			return
		}
	}
}
