package peers

// Inbound tracks which connection delivers a peer's messages. A peer sends on one connection at a time, but
// messages of an earlier turn may arrive after those of a later one.
type Inbound[C comparable] struct {
	from C
	turn uint64
}

// Admit reports whether messages from a connection are later than all that were admitted before. turn is the turn
// that the peer reported for the connection, or 0 if it reports none. In that case any connection may follow any
// other, and the caller must admit nothing more from the one that is returned as overtaken.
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
