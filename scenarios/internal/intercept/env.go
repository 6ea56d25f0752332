// Package intercept lets a scenario observe each blocking call of a role (a gate, manager, worker or client), and each
// task that a role starts.
//
// [Env] wraps the environment of a simulated node. It asks a [Director] before each call, so that a fault can be aimed
// at the call, and reports how the call has ended. A call is identified by its stack, as a [Site], so a new call needs
// no entry in a list. The package injects no fault in the network or the nodes, and sees no call that does not go
// through core.Env.
package intercept

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// Event is something that can happen to a call while it blocks.
type Event string

// The events.
const (
	Stop         Event = "a stop"         // the node shuts down during the call, or before a task's first step
	Cancellation Event = "a cancellation" // the context of the call is cancelled
	Timeout      Event = "a timeout"      // the call times out
)

// State returns the name of the coverage state in which an event has happened to the call at a place, a line of source.
func State(place string, e Event) string { return place + " meets " + string(e) }

// Director decides about the calls of one node. Its methods are called in the node's tasks, and must not block.
type Director interface {
	// Aim is called before a blocking call, and may inject a fault. If it returns true, the call stalls: a Send finds
	// no connection until its context ends, and a new task begins late.
	Aim(*Site) (stalls bool)
	// Met is called when an event has happened to a call.
	Met(*Site, Event)
	// Refuses reports whether a queue should refuse an item as if it were full.
	Refuses(*Site) bool
	// Duplicates reports whether a message should be sent twice.
	Duplicates(core.Message) bool
	// SendsCopy is called just before the second Send of a message.
	SendsCopy()
}

// simulated is what the environment of a simulated node has beyond core.Env.
type simulated interface {
	core.Env
	Published(value any)
	DescribeMessages(describe func(core.Message) string)
	DeclareTask(name string)
}

type env struct {
	simulated
	director Director
}

// Env wraps the environment of a simulated node.
func Env(inner core.Env, d Director) core.Env { return &env{inner.(simulated), d} }

// call makes a blocking call of the running task.
func (e *env) call(site *Site, f func(stalls bool) error) error {
	if site == nil {
		return f(false)
	}
	wasRunning := e.Context().Err() == nil
	err := f(e.director.Aim(site))
	if wasRunning && e.Context().Err() != nil {
		e.director.Met(site, Stop)
	}
	switch {
	case errors.Is(err, context.Canceled):
		e.director.Met(site, Cancellation)
	case errors.Is(err, core.ErrElapsed), errors.Is(err, context.DeadlineExceeded):
		e.director.Met(site, Timeout)
	}
	return err
}

// Sleep implements core.Env.
func (e *env) Sleep(ctx context.Context, d time.Duration) error {
	site := callingSite()
	err := e.call(site, func(bool) error { return e.simulated.Sleep(ctx, d) })
	if err == nil && site != nil && !site.isOfDisk { // the wait for a simulated disk is no timeout
		e.director.Met(site, Timeout)
	}
	return err
}

// lateStart is the delay of a new task that the Director stalls. If its node shuts down at once, the node's other tasks
// have ended before the task begins.
const lateStart = 20 * time.Millisecond

// Go implements core.Env.
func (e *env) Go(name string, f func()) {
	site := callingSite()
	if site == nil {
		e.simulated.Go(name, f)
		return
	}
	site = &Site{Places: site.Places[:1], Function: site.Function}
	wasRunning := e.Context().Err() == nil
	stalls := e.director.Aim(site)
	e.simulated.Go(name, func() {
		if stalls {
			_ = e.simulated.Sleep(context.Background(), lateStart) // cannot fail, because this context never ends
		}
		if wasRunning && e.Context().Err() != nil {
			e.director.Met(site, Stop)
		}
		f()
	})
}

// simulatedSignal is what a signal of a simulated node has beyond core.Signal.
type simulatedSignal interface {
	core.Signal
	NewRules(context.Context, core.Signal) core.Rules
}

type signal struct {
	simulatedSignal
	env *env
}

// NewSignal implements core.Env.
func (e *env) NewSignal() core.Signal { return &signal{e.simulated.NewSignal().(simulatedSignal), e} }

// Wait implements core.Signal.
func (s *signal) Wait(ctx context.Context, d time.Duration) error {
	return s.env.call(callingSite(), func(bool) error { return s.simulatedSignal.Wait(ctx, d) })
}

// Refuses is called by the core.Mailbox that uses this signal. It reports whether the mailbox should refuse an item as
// if it were full.
func (s *signal) Refuses() bool {
	site := callingSite()
	return site != nil && s.env.director.Refuses(site)
}

// simulatedEndpoint is what an endpoint of a simulated node has beyond core.Endpoint. It signs texts (Notary), tells on
// which machine it listens (Placer), and may dial an address that leads to several nodes (Redialer).
type simulatedEndpoint interface {
	core.Endpoint
	peers.Notary
	peers.Placer
	peers.Redialer
}

type endpoint struct {
	simulatedEndpoint
	env *env
}

// Listen implements core.Env.
func (e *env) Listen(network, address string) (core.Endpoint, error) {
	inner, err := e.simulated.Listen(network, address)
	if err != nil {
		return nil, err //nolint:wrapcheck // the role must get the error unchanged
	}
	return &endpoint{inner.(simulatedEndpoint), e}, nil
}

// Recv implements core.Endpoint.
func (p *endpoint) Recv(ctx context.Context) (from core.Address, m core.Message, err error) {
	err = p.env.call(callingSite(), func(bool) error {
		from, m, err = p.simulatedEndpoint.Recv(ctx)
		return err //nolint:wrapcheck // the role must get the error unchanged
	})
	return from, m, err
}

// Send implements core.Endpoint. Only a Send to "host:port" can wait: other addresses belong to a connection.
func (p *endpoint) Send(ctx context.Context, to core.Address, m core.Message) error {
	return p.env.call(callingSite(), func(stalls bool) error {
		if stalls && strings.Contains(string(to), ":") {
			return &core.SendError{To: to, Definite: true, Cause: p.env.simulated.Sleep(ctx, core.Forever)}
		}
		err := p.simulatedEndpoint.Send(ctx, to, m)
		if p.env.director.Duplicates(m) && err == nil {
			p.env.director.SendsCopy()
			_ = p.simulatedEndpoint.Send(ctx, to, m) // The role sees only the result of the first Send.
		}
		return err //nolint:wrapcheck // the role must get the error unchanged
	})
}
