package sim

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// conn is one side of a connection. What is sent at an end travels over its link to the other end. A side is attached
// once it is registered with its endpoint. A fault may hold a link, which keeps its packets for later, or block it.
//
// A connection breaks at one moment (broken), but each side notices it at a different time (noticed). Until then the
// side considers the connection open, and what it sends is lost: the connection is half-open.
type conn struct {
	endpoint *endpoint
	other    *conn
	link     *link // towards the other end
	peer     *peer
	sequence uint64 // from TakeTurn: it orders the connections that have carried this side's messages

	accepting    *peers.Greeting[*conn] // set until this side has attached the connection
	earlyPackets queue                  // packets that arrived before the connection was attached

	broken  bool // the connection is broken: both ends have the same value
	noticed bool // this side has learned that it is broken
	isReset bool // the other side has rebooted, and its reset is on the way

	oldest, newest *packet // packets in transit from here, in the order of sending
	inTransit      int     // number of packets in transit
	lost           int     // number of packets in transit that are marked as lost
	noticeFollows  bool    // the notice of the break arrives right after the last packet in transit

	// By priority class: when the latest packet is due; no later packet arrives before it.
	lastDue [core.ClassCount]time.Duration
	pending [core.ClassCount]int // sent here and not yet received by the other side's Recv

	// Only a realistic network uses these.
	path      *tcpPath // the model of TCP for what this side sends
	keepAlive keeper   // watches the connection for silence
	handshake *stage   // set while the dialer waits for the hello of its peer
}

// peer is a remote endpoint in package internal/base/peers.
type peer = peers.Peer[*conn]

// TakeTurn implements peers.Connection. It is called when the connection starts to carry the messages to its peer.
func (e *conn) TakeTurn(turn uint64) { e.sequence = turn }

// connect makes a connection between two endpoints, and returns the dialer's side. dial is the dialer's number for this
// attempt to connect. Both ends of a loopback connection belong to one endpoint, which sends at the dialer's side.
func (n *network) connect(dialer, listener *endpoint, dial uint64) *conn {
	a := n.newUnattached(dialer, listener, dial)
	a.finishAccepting()
	if listener == dialer {
		a.other.peer = a.peer
	} else {
		a.other.accept()
	}
	n.traceLink(a.link.key, "connected")
	return a
}

// newUnattached makes a connection that neither side has attached yet, and returns the dialer's side.
func (n *network) newUnattached(dialer, listener *endpoint, dial uint64) *conn {
	a, b := &conn{endpoint: dialer}, &conn{endpoint: listener}
	a.other, b.other = b, a
	a.link = n.link(Link{dialer.node.name, listener.node.name})
	b.link = n.link(Link{listener.node.name, dialer.node.name})
	dialer.allConns = append(dialer.allConns, a)
	if listener != dialer {
		greeting := listener.peers.Greet(dialer.id, dialer.name, dial)
		b.peer, b.accepting = greeting.Peer, &greeting
		listener.allConns = append(listener.allConns, b)
	}
	greeting := dialer.peers.GreetDialled(listener.id, listener.name, dial)
	a.peer, a.accepting = greeting.Peer, &greeting
	return a
}

// accept attaches a connection that the peer has dialled and may already use: at once, or late if the node's
// tasks are late. By then the peer may have lost the connection, and dialled again.
func (e *conn) accept() {
	if late := e.other.link.drawAccept(e.endpoint.node); late > 0 {
		e.endpoint.net.after(late, e.finishAccepting)
	} else {
		e.finishAccepting()
	}
}

func (e *conn) finishAccepting() {
	if e.accepting == nil {
		return // the connection has ended
	}
	greeting := *e.accepting
	e.accepting = nil
	if e.attach(greeting) {
		e.deliverEarly()
	}
}

// attach registers the connection with its endpoint, unless the peer has dialled a later connection.
func (e *conn) attach(greeting peers.Greeting[*conn]) bool {
	e.peer = greeting.Peer
	replaced, ok := e.endpoint.peers.Attach(greeting, e)
	if !ok {
		e.cut()
		return false
	}
	if replaced != nil {
		replaced.cut()
	}
	return true
}

// deliverEarly delivers what arrived before the connection was attached. These packets have left the link: if it is
// held or blocked by now they must not wait there, behind packets that were sent later.
func (e *conn) deliverEarly() {
	for p := e.earlyPackets.pop(); p != nil; p = e.earlyPackets.pop() {
		if p.lost {
			e.endpoint.net.drop(p, DropTail)
		} else {
			e.endpoint.net.deliver(p)
		}
	}
}

// append adds a packet to the list of packets in transit.
func (e *conn) append(p *packet) {
	p.earlier = e.newest
	if e.newest == nil {
		e.oldest = p
	} else {
		e.newest.later = p
	}
	e.newest = p
	e.inTransit++
}

// unlink removes a packet from the list of packets in transit.
func (e *conn) unlink(p *packet) {
	if p.earlier == nil {
		e.oldest = p.later
	} else {
		p.earlier.later = p.later
	}
	if p.later == nil {
		e.newest = p.earlier
	} else {
		p.later.earlier = p.earlier
	}
	p.earlier, p.later = nil, nil
	e.inTransit--
	if p.lost {
		e.lost--
	}
	if e.noticeFollows && e.inTransit == e.lost {
		e.other.noticeBreak()
	}
}

// tailLoss is how many of the packets in transit are lost when a connection breaks.
type tailLoss uint8

const (
	loseNone tailLoss = iota
	loseTail          // the last k packets, where k is a recorded choice, 0 by default
	loseAll
)

// breakConnection breaks the connection now. sentHere and sentThere say what is lost of the packets that this side and
// the other side have sent. Neither side knows of the break yet: see noticeBreak.
func (e *conn) breakConnection(sentHere, sentThere tailLoss) {
	if e.broken {
		return
	}
	e.broken, e.other.broken = true, true
	e.endpoint.net.traceLink(e.link.key, "connection broken")
	e.loseTail(sentHere)
	e.other.loseTail(sentThere)
}

// loseTail marks the newest packets as lost. They are dropped when they are due, so that no list has to
// change now. The tail is taken in the order of sending, so a prefix of every class remains.
func (e *conn) loseTail(loss tailLoss) {
	lost := 0
	switch loss {
	case loseAll:
		lost = e.inTransit
	case loseTail:
		if e.inTransit > 0 {
			lost = e.link.drawTail(e.inTransit)
		}
	}
	for p := e.newest; lost > 0; p, lost = p.earlier, lost-1 {
		e.lose(p)
	}
}

func (e *conn) lose(p *packet) {
	if !p.lost {
		p.lost = true
		e.lost++
	}
}

// loseQueued marks the packets that wait for transmission as lost.
func (e *conn) loseQueued() {
	for p := e.newest; p != nil; p = p.earlier {
		if p.unsent > 0 {
			e.lose(p)
		}
	}
}

// connections returns the sending ends of a link's connections that the sender considers open.
func (n *network) connections(key Link) []*conn {
	var sides []*conn
	for _, e := range n.addresses.inOrder {
		if e.node.name != key.From {
			continue
		}
		for _, side := range e.allConns {
			if side.link.key == key {
				sides = append(sides, side)
			}
		}
	}
	return sides
}

// noticeBreak records that this side knows that the connection is broken: the next Send makes a new one.
func (e *conn) noticeBreak() {
	if e.noticed {
		return
	}
	e.noticed = true
	e.endpoint.removeConnection(e)
	if s := e.handshake; s != nil {
		e.endpoint.net.after(0, func() { s.end(nil, errReset.Error()) })
	}
	if e.other.endpoint == e.endpoint { // both ends of a loopback connection belong to one endpoint
		e.other.noticed = true
	}
}

// sendBreakNotice calls noticeBreak when a notice of the break has travelled over the link from the other side,
// behind everything that was sent before. While that link is held or blocked the notice cannot pass, and this
// side notices the break only after the keep-alive time.
func (e *conn) sendBreakNotice() {
	if e.endpoint.net.config.Realistic {
		e.other.sendFrame(frameEnd)
		return
	}
	link := e.other.link
	e.endpoint.net.travel(link.drawLatency(core.Critical, nil), func() { e.noticeIfPassed(0) }, link)
}

const noticeRetry = 200 * time.Millisecond

// noticeIfPassed calls noticeBreak if the notice of the break has crossed the link, and otherwise checks again later.
// waited is how long the link has held up the notice so far.
func (e *conn) noticeIfPassed(waited time.Duration) {
	net, from := e.endpoint.net, e.other
	passes := from.link.passes()
	switch {
	case e.noticed:
	case !passes && waited < net.config.KeepAlive:
		net.after(noticeRetry, func() { e.noticeIfPassed(waited + noticeRetry) })
	case passes && from.inTransit > from.lost:
		from.noticeFollows = true
		// The link may be blocked before the last packet arrives.
		net.after(net.config.KeepAlive, func() { e.noticeIfPassed(waited) })
	default:
		e.noticeBreak()
	}
}

// cut breaks the connection. This side notices it now, the other when the notice has arrived.
func (e *conn) cut() {
	if e.broken {
		e.noticeBreak()
		return
	}
	e.resetAt(loseTail)
}

// close breaks the connection after the last packet that was sent here: none is lost.
func (e *conn) close() {
	if e.broken {
		e.noticeBreak()
		return
	}
	e.resetAt(loseNone)
}

// halfOpen breaks the connection. The other side notices it at once; this side considers the connection open
// until its keep-alive expires.
func (e *conn) halfOpen() {
	if e.broken {
		return
	}
	e.breakConnection(loseAll, loseTail)
	e.other.noticeBreak()
	e.blackHole() // nothing gets through in either direction
	e.noticeBySilence()
}

// noticeBySilence makes this side detect a silent break when its keep-alive expires. It does nothing on a realistic
// network, where the connection's keeper detects the silence.
func (e *conn) noticeBySilence() {
	if net := e.endpoint.net; !net.config.Realistic {
		net.after(net.config.KeepAlive, e.noticeBreak)
	}
}
