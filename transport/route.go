package transport

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// route is the state of an address that was dialled.
type route struct {
	peer       *peer         // the peer that was reached; nil before the first success
	dialling   chan struct{} // closed when the current attempt ends; nil when there is none
	err        error         // why the last attempt failed, an UnreachableError; nil after a success
	failures   int           // the number of failed attempts in a row
	nextDialAt time.Time     // no attempt before this time
	suggested  []string      // addresses that the next attempt uses in place of a DNS lookup; usually nil
	stage      atomic.Uint32 // the stage of the current or last attempt
}

// The stages of a dial.
const (
	stageConnect = iota
	stageLookup
	stageHandshake
)

// connection returns a connection to a peer, and dials if necessary. Names contain no ':', addresses do.
func (e *endpoint) connection(ctx context.Context, to core.Address) (*conn, error) {
	e.mu.RLock()
	closed, found := e.closed, e.find(to)
	e.mu.RUnlock()
	switch {
	case closed:
		return nil, core.ErrClosed
	case found != nil:
		return found, nil
	case !strings.Contains(string(to), ":"):
		return nil, &core.UnreachableError{Address: to, Reason: "not connected"}
	}
	return e.dialOrWait(ctx, to)
}

// find returns the connection to an address or name, or nil. The caller holds the lock.
func (e *endpoint) find(to core.Address) *conn {
	if r := e.routes[to]; r != nil && r.peer != nil {
		return r.peer.Current()
	}
	return e.peers.Find(to)
}

// dialOrWait dials, or waits for the dial in progress, until ctx ends.
func (e *endpoint) dialOrWait(ctx context.Context, to core.Address) (*conn, error) {
	dialling, err := e.ensureDialling(to)
	if err != nil {
		return nil, err
	}
	if dialling != nil {
		select {
		case <-dialling:
		case <-ctx.Done():
			return nil, e.waitError(to, context.Cause(ctx))
		case <-e.node.dead:
			e.node.exitIfDead()
		}
	}
	e.mu.RLock()
	defer e.mu.RUnlock()
	if e.closed {
		return nil, core.ErrClosed
	}
	if c := e.find(to); c != nil {
		return c, nil
	}
	if r := e.routes[to]; r != nil && r.err != nil {
		return nil, r.err
	}
	return nil, &core.UnreachableError{Address: to, Reason: "the connection ended at once"}
}

// ensureDialling returns a channel that is closed when the current attempt has ended, and starts an attempt if there is
// none. It returns nil if there is a connection by now.
func (e *endpoint) ensureDialling(to core.Address) (<-chan struct{}, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, core.ErrClosed
	}
	if e.find(to) != nil { // an attempt has succeeded since the caller's check
		return nil, nil
	}
	r := e.routes[to]
	if r == nil {
		e.dropOldRoutes()
		if len(e.routes) >= 2*e.node.config.Connections {
			reason := fmt.Sprintf("%d other addresses are in use", len(e.routes))
			return nil, &core.UnreachableError{Address: to, Reason: reason}
		}
		r = &route{}
		e.routes[to] = r
	}
	if r.dialling != nil {
		return r.dialling, nil
	}
	if time.Until(r.nextDialAt) > 0 {
		return nil, r.err
	}
	r.dialling = make(chan struct{})
	e.node.goroutines.Add(1) // safe: the endpoint is open, so its accepting goroutine is still counted
	go e.dial(to, r.suggested, r)
	r.suggested = nil
	return r.dialling, nil
}

// dropOldRoutes removes addresses that are not connected and may be dialled again now: their state is not needed.
func (e *endpoint) dropOldRoutes() {
	if len(e.routes) < e.node.config.Connections {
		return
	}
	for to, r := range e.routes {
		if r.dialling == nil && (r.peer == nil || r.peer.Current() == nil) && time.Until(r.nextDialAt) <= 0 {
			delete(e.routes, to)
		}
	}
}

// dial makes one attempt and notifies the callers that wait for it.
func (e *endpoint) dial(to core.Address, addresses []string, r *route) {
	defer e.node.goroutines.Done()
	e.node.count.dials.Add(1)
	p, err := e.connect(to, addresses, r)
	if err != nil {
		err = &core.UnreachableError{Address: to, Reason: e.reason(err, r), Cause: err}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	close(r.dialling)
	r.dialling, r.err = nil, err
	if err == nil {
		r.peer, r.failures = p, 0
		return
	}
	e.node.count.dialFailures.Add(1)
	config := &e.node.config
	r.nextDialAt = time.Now().Add(peers.Backoff(config.BackoffMin, config.BackoffMax, r.failures, e.node.rand.Int64N))
	r.failures++
}

// setNextAddress makes the next dial of an address go where a probe has just found the peer, without a lookup.
func (e *endpoint) setNextAddress(to core.Address, found string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if r := e.routes[to]; r != nil {
		r.suggested = []string{found}
	}
}

// Redial implements peers.Redialer.
func (e *endpoint) Redial(to core.Address) {
	e.dialer.RetryFailed()
	e.mu.RLock()
	c := e.find(to)
	e.mu.RUnlock()
	if c != nil {
		c.end(nil)
	}
}
