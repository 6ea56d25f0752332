package peers

// Inbound tracks which connection delivers a peer's messages. A peer sends on one connection at a time, and numbers its
// connections in the order of their use ("turns"). Messages of an earlier turn may arrive after messages of a later
// turn.
type Inbound[C comparable] struct {
	from C
	turn uint64
}

// Admit reports whether c may deliver messages: it may not if a connection with a later turn has delivered any. turn is
// the number that the peer reported for c, or 0 if it reports none. Without turns, any connection may follow any other,
// so the caller must admit nothing more from overtaken, the connection that c replaces.
func (in *Inbound[C]) Admit(c C, turn uint64) (overtaken C, ok bool) {
	if c == in.from {
		return overtaken, true
	}
	if turn < in.turn {
		return overtaken, false
	}
	overtaken, in.from, in.turn = in.from, c, turn
	return overtaken, true
}

// Forget removes a connection that has ended, but keeps the last turn: a peer is remembered long after its
// connections have ended.
func (in *Inbound[C]) Forget(c C) {
	if in.from == c {
		var none C
		in.from = none
	}
}
