package sim

// deliver adds a packet to the receiver's inbox.
//
//go:norace
func (n *network) deliver(p *packet) {
	target := n.target(p)
	if target == nil {
		n.drop(p, DropUnheard)
		return
	}
	// A packet with p.to belongs to a TCP connection, and p.to is the receiving side. Any other packet is a datagram.
	if p.to != nil {
		if p.to.accepting != nil { // the receiver has not finished accepting the connection
			p.to.earlyPackets.push(p)
			return
		}
		if !p.to.receives() {
			n.drop(p, DropTail) // the lost tail of a broken connection
			return
		}
		p.to.other.unlink(p) // other is the sending side, which lists its packets in transit
	} else {
		if target.inbox[p.class].length >= p.link.current.Queue {
			n.drop(p, DropInboxFull)
			return
		}
		p.link.datagrams[p.class]--
	}
	n.stats.Delivered++
	p.link.delivered, p.link.deliveredAt = true, n.now()
	n.traceDeliver(p, target.node)
	target.inbox.push(p)
	target.notifier.notify(n.world, p.cause)
}

// receives reports whether this side still reads from the connection: it has not noticed that the connection is broken,
// and has received nothing that its peer sent later on another connection.
func (e *conn) receives() bool {
	if e.noticed {
		return false
	}
	_, ok := e.peer.Inbound.Admit(e, e.other.sequence)
	return ok
}

// target returns the endpoint that a packet goes to, or nil if it is gone.
func (n *network) target(p *packet) *endpoint {
	e := n.addresses.find("udp", p.addr)
	if p.to != nil {
		e = p.to.endpoint
	}
	if e == nil || e.closed {
		return nil
	}
	return e
}

// drop ends a packet in transit that will not arrive.
func (n *network) drop(p *packet, cause DropCause) {
	n.stats.Dropped[cause]++
	n.traceDrop(p, cause)
	if p.to != nil {
		p.to.other.unlink(p)
		p.to.other.pending[p.class]--
	} else {
		p.link.datagrams[p.class]--
	}
	n.recycle(p)
}

// discard ends a packet that was delivered but will not be received.
func (n *network) discard(p *packet) {
	n.stats.Unread++
	n.traceDrop(p, DropUnheard)
	if p.to != nil {
		p.to.other.pending[p.class]--
	}
	n.recycle(p)
}

// copyPacket duplicates a datagram, with its own bytes: the receiver may keep or modify the original's bytes.
func (n *network) copyPacket(p *packet) *packet {
	duplicate := n.newPacket()
	duplicate.link, duplicate.addr, duplicate.from, duplicate.reply = p.link, p.addr, p.from, p.reply
	duplicate.class, duplicate.cause, duplicate.delay = p.class, p.cause, p.delay
	duplicate.body, duplicate.value = n.memory.copy(p.body), p.value
	return duplicate
}
