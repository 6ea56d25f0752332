package peers

// direction says who dialled a connection.
type direction uint8

const (
	accepted direction = iota
	dialled
)

// Greeting is a handshake in which the peer has identified itself.
type Greeting[C Connection] struct {
	Peer      *Peer[C]
	direction direction
	dial      uint64
}

// NextDial returns the number of a new dial, for the hello that is sent to the peer.
func (t *Table[C]) NextDial() uint64 {
	t.dials++
	return t.dials
}

// Greet records the hello of a peer that dialled this endpoint. Call it before responding to the hello: only after the
// response does the peer use the connection, and dial again when it is lost. So the table knows that this connection
// precedes the peer's next connection, however late it is attached. dial is the peer's number for the dial.
func (t *Table[C]) Greet(id uint64, name string, dial uint64) Greeting[C] {
	p := t.peer(id, name)
	p.handshakes++
	return Greeting[C]{Peer: p, direction: accepted, dial: dial}
}

// GreetDialled records the response of a peer that was dialled; dial is what NextDial returned for it.
func (t *Table[C]) GreetDialled(id uint64, name string, dial uint64) Greeting[C] {
	p := t.peer(id, name)
	p.handshakes++
	return Greeting[C]{Peer: p, direction: dialled, dial: dial}
}

// Abandon ends a handshake that failed.
func (t *Table[C]) Abandon(g Greeting[C]) {
	g.Peer.handshakes--
	t.hasLosses = true // the table must look for peers that are no longer in use
}

// Attach ends a handshake and registers its connection. It returns false, and does not register the connection, if a
// later dial of the same side is already attached: messages from the earlier connection could arrive out of order.
// Otherwise the connection replaces the previous connection that the same side dialled, which Attach returns: the side
// would not have dialled again if that connection were still usable.
func (t *Table[C]) Attach(g Greeting[C], c C) (replaced C, ok bool) {
	var none C
	p := g.Peer
	p.handshakes--
	if g.dial < p.lastDial[g.direction] {
		t.hasLosses = true
		return none, false
	}
	p.lastDial[g.direction] = g.dial
	place := &p.accepted
	if g.direction == dialled {
		place = &p.dialled
	}
	replaced, *place = *place, c
	switch p.current {
	case none:
		t.use(p, c)
		t.addDestination(p)
	case replaced:
		t.use(p, c)
	}
	return replaced, true
}

// Detach removes a connection that has ended. It may be called more than once.
func (t *Table[C]) Detach(p *Peer[C], c C) {
	var none C
	if p.accepted == c {
		p.accepted = none
	}
	if p.dialled == c {
		p.dialled = none
	}
	if p.current != c {
		return
	}
	switch {
	case p.dialled != none:
		t.use(p, p.dialled)
	case p.accepted != none:
		t.use(p, p.accepted)
	default:
		p.current, t.hasLosses = none, true
		t.removeDestination(p)
	}
}

// use makes a connection carry the messages to a peer from now on. The turn numbers the connections in the order in
// which they begin to carry messages.
func (t *Table[C]) use(p *Peer[C], c C) {
	t.turns++
	p.current = c
	c.TakeTurn(t.turns)
}
