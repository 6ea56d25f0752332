package transport

import (
	"errors"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// peer is the state of a remote endpoint. Its field Inbound is guarded by the inbox's lock, and all other fields by the
// local endpoint's lock.
type peer = peers.Peer[*conn]

var errReplaced = errors.New("the peer has connected anew")

// attach registers a connection and starts it, unless its peer has dialled a later connection.
func (e *endpoint) attach(c *conn, greeting peers.Greeting[*conn]) error {
	e.mu.Lock()
	switch {
	case e.closed:
		e.peers.Abandon(greeting)
		e.mu.Unlock()
		return core.ErrClosed
	case len(e.conns) >= e.node.config.Connections:
		e.peers.Abandon(greeting)
		e.mu.Unlock()
		e.node.count.connectionsRefused.Add(1)
		return errCrowded
	}
	c.peer = greeting.Peer
	replaced, attached := e.peers.Attach(greeting, c)
	if !attached {
		e.mu.Unlock()
		e.node.count.connectionsReplaced.Add(1)
		return errReplaced
	}
	if replaced != nil {
		e.inbox.fence(replaced) // refuse its messages before the new connection can deliver any
	}
	e.conns[c] = struct{}{}
	c.start()
	e.mu.Unlock()
	if replaced != nil {
		e.node.count.connectionsReplaced.Add(1)
		replaced.end(errReplaced)
	}
	return nil
}

// abandon releases what a failed handshake has reserved.
func (e *endpoint) abandon(greeting peers.Greeting[*conn]) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.peers.Abandon(greeting)
}

// detach removes a connection that has ended. It may be called more than once.
func (e *endpoint) detach(c *conn) {
	e.inbox.fence(c)
	e.mu.Lock()
	if _, known := e.conns[c]; known {
		delete(e.conns, c)
		e.peers.Detach(c.peer, c)
	}
	e.mu.Unlock()
	e.forgetIfEmpty()
}
