package sim

import (
	"slices"

	"github.com/windtunnel/windtunnel/core"
)

// removeConnection removes this endpoint's side of a connection that is known to be broken. It drops the packets that
// have arrived before the connection was attached to its peer.
func (e *endpoint) removeConnection(side *conn) {
	e.allConns = slices.DeleteFunc(e.allConns, func(other *conn) bool { return other == side })
	if side.accepting != nil {
		e.peers.Abandon(*side.accepting)
		side.accepting = nil
	} else {
		e.peers.Detach(side.peer, side)
		side.peer.Inbound.Forget(side)
	}
	for p := side.earlyPackets.pop(); p != nil; p = side.earlyPackets.pop() {
		e.net.drop(p, DropTail)
	}
}

// connectionTo returns the connection to a peer that this endpoint considers open, or nil.
func (e *endpoint) connectionTo(to core.Address) *conn {
	if peer := e.routes[to]; peer != nil {
		return peer.Current()
	}
	return e.peers.Find(to)
}

// closeConnections closes the endpoint, and ends each of its connections with endConnection.
func (e *endpoint) closeConnections(endConnection func(*conn)) {
	e.closed = true
	e.net.world.cancel(&e.ticker.ticket)
	e.net.addresses.remove(e)
	for _, side := range slices.Clone(e.allConns) {
		endConnection(side)
	}
	for p := e.inbox.pop(); p != nil; p = e.inbox.pop() {
		e.net.discard(p)
	}
	for _, to := range sortedAddresses(e.dials) {
		e.dials[to].end(core.ErrClosed)
	}
	e.notifier.notify(e.net.world, e.net.world.event)
}

func sortedAddresses(dials map[core.Address]*dial) []core.Address {
	addresses := make([]core.Address, 0, len(dials))
	for to := range dials {
		addresses = append(addresses, to)
	}
	slices.Sort(addresses)
	return addresses
}
