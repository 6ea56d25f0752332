package role

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Contact logs whether a role reaches the peer that it depends on: a worker its manager, a manager its gate. An
// operator who starts a node with a wrong address can read the reason, and a network failure is logged once, not
// every second. One task owns it; any goroutine may call Problem.
type Contact struct {
	problem *atomic.Pointer[string] // the problem that was logged last; holds nil while the peer responds
	peer    string                  // "gate", "manager"
	address core.Address
	calls
}

// calls is the state of the calls since the peer's last response.
type calls struct {
	reached  bool          // the last call got a response
	failures int           // failed calls since the last response
	lost     bool          // the failure was logged
	refused  bool          // the logged failure was a refusal by the peer
	since    core.Instant  // time of the first failed call
	next     core.Instant  // when the failure is logged again
	interval time.Duration // the time between the latest log line and next
}

const (
	// unanswered is how many calls in a row must get no response before that is logged. Single calls may be lost.
	unanswered = 3
	// A failure that lasts is logged again after a minute, and then at growing intervals.
	firstReminder, lastReminder = time.Minute, time.Hour
)

// NewContact returns the Contact for a peer that has not been called yet.
func NewContact(peer string, address core.Address) Contact {
	c := Contact{peer: peer, address: address, problem: new(atomic.Pointer[string])}
	c.setProblem(fmt.Sprintf("the %s at %s has not responded yet", peer, address))
	return c
}

// Problem returns why the peer cannot be reached, or nil if it responds. An isolated failed call does not count.
func (c *Contact) Problem() error {
	if text := c.problem.Load(); text != nil {
		return errors.New(*text)
	}
	return nil
}

func (c *Contact) setProblem(text string) { c.problem.Store(&text) }

// ErrStopping is returned by the Ready methods of nodes whose shutdown was requested.
var ErrStopping = errors.New("it is shutting down")

// Call records which of several peers is called next.
func (c *Contact) Call(address core.Address) { c.address = address }

// Answered records that a call got a response, and logs it if the calls before got none.
func (c *Contact) Answered(env core.Env) {
	if !c.reached {
		text := fmt.Sprintf("connected to the %s at %s", c.peer, c.address)
		if c.lost {
			text += fmt.Sprintf(", after %v without", env.Now().Sub(c.since).Round(time.Second))
		}
		env.Log().Info(text)
	}
	c.problem.Store(nil)
	c.calls = calls{reached: true}
}

// Failed records that a call failed. It logs the cause at once if the peer refused or no connection could be made,
// and otherwise after several calls in a row without a response. The first refusal is logged whatever was logged
// before.
func (c *Contact) Failed(env core.Env, err error) {
	now := env.Now()
	c.failures++
	if c.failures == 1 {
		c.since = now
	}
	certain := errors.Is(err, core.ErrDefinite) && !errors.Is(err, rpc.Busy) && !errors.Is(err, rpc.StandBy)
	var refusal *rpc.RemoteError
	refused := certain && errors.As(err, &refusal)
	if !certain && c.failures < unanswered || c.lost && now < c.next && (c.refused || !refused) {
		return
	}
	c.interval = min(max(2*c.interval, firstReminder), lastReminder)
	c.reached, c.lost, c.refused, c.next = false, true, refused, now.Add(c.interval)
	text := c.describe(err)
	c.setProblem(text)
	env.Log().Warn(text)
}

func (c *Contact) describe(err error) string {
	var (
		refusal     *rpc.RemoteError
		unreachable *core.UnreachableError
	)
	refused := errors.As(err, &refusal)
	switch {
	case refused && refusal.Code == rpc.Busy:
		return fmt.Sprintf("the %s at %s has no room: %v; trying again", c.peer, c.address, refusal)
	case refused && refusal.Code == rpc.StandBy:
		return fmt.Sprintf("the %s at %s does not lead: %s; trying again", c.peer, c.address, refusal.Detail)
	case refused:
		return fmt.Sprintf("the %s at %s refuses this node: %v", c.peer, c.address, refusal)
	case errors.As(err, &unreachable):
		return fmt.Sprintf("no %s at %s: %s; trying again", c.peer, c.address, unreachable.Reason)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, core.ErrElapsed):
		return fmt.Sprintf("no response from the %s at %s; trying again", c.peer, c.address)
	}
	return fmt.Sprintf("no response from the %s at %s: %v; trying again", c.peer, c.address, err)
}
