package rpc

import (
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// slotBits is the number of low bits of a call's id that hold its slot; the other bits hold the call's number.
const slotBits = 16

// calls holds the outgoing calls that wait for a response. Slots and their signals are reused, so that a call
// needs no memory of its own.
type calls struct {
	env   core.Env
	bound int // the maximum number of slots

	mu     leaf.Mutex
	number uint64 // of the last call; starts at random, so that ids do not repeat after a restart
	slots  []*call
	free   []int
	closed bool
}

// call is one slot. calls.mu guards the fields that change.
type call struct {
	signal core.Signal
	slot   int
	id     uint64
	to     core.Address
	live   bool // a caller waits
	done   bool // got is set
	got    outcome
}

// outcome is the result of a call: the peer's reply or refusal, or the reason why neither can arrive any more.
type outcome struct {
	frame frame
	err   error
}

func (cs *calls) start(env core.Env, bound int) {
	cs.env, cs.bound = env, bound
	cs.number = env.Rand().Uint64()
}

// begin takes a slot for a call and gives it an id.
func (cs *calls) begin(to core.Address) (*call, error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.closed {
		return nil, core.ErrClosed
	}
	if len(cs.free) == 0 {
		if len(cs.slots) == cs.bound {
			return nil, ErrTooManyCalls
		}
		cs.free = append(cs.free, len(cs.slots))
		cs.slots = append(cs.slots, &call{signal: cs.env.NewSignal(), slot: len(cs.slots)})
	}
	c := cs.slots[cs.free[len(cs.free)-1]]
	cs.free = cs.free[:len(cs.free)-1]
	cs.number++
	c.id, c.to, c.live = cs.number<<slotBits|uint64(c.slot), to, true
	return c, nil
}

// match is the result of matching a reply to a call.
type match uint8

const (
	matched     match = iota
	late              // no call waits for it
	wrongSender       // the reply is from another peer than the call was sent to
)

// answer passes a reply to the call that waits for it. The signal may be notified after that call has ended, and
// then wakes the next call in the same slot too early; that call checks done and waits again.
func (cs *calls) answer(from, sender core.Address, f *frame) match {
	cs.mu.Lock()
	slot := int(f.id & (1<<slotBits - 1))
	if slot >= len(cs.slots) {
		cs.mu.Unlock()
		return late
	}
	c := cs.slots[slot]
	if !c.live || c.done || c.id != f.id {
		cs.mu.Unlock()
		return late
	}
	if !mayAnswer(from, sender, c.to) {
		cs.mu.Unlock()
		return wrongSender
	}
	c.done, c.got.frame = true, *f
	cs.mu.Unlock()
	c.signal.Notify()
	return matched
}

// mayAnswer reports whether the node with the name from and the address sender may respond to a call that was sent to
// the address to. If to is a "host:port", the name of the node there is not known in advance, so a matching call
// id is enough.
func mayAnswer(from, sender, to core.Address) bool {
	return from == to || sender == to || strings.Contains(string(to), ":")
}

// take returns the outcome of a call, if there is one. If there is, or if giveUp is set, the call ends: its slot
// is free and a later reply is late. Both happen under one lock, because a reply in between would be lost without
// being counted.
func (cs *calls) take(c *call, giveUp bool) (got outcome, done bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	got, done = c.got, c.done
	if done || giveUp {
		c.to, c.live, c.done, c.got = "", false, false, outcome{}
		cs.free = append(cs.free, c.slot)
	}
	return got, done
}

// close ends every call that waits, and refuses later ones.
func (cs *calls) close() {
	cs.mu.Lock()
	cs.closed = true
	var waiting []*call
	for _, c := range cs.slots {
		if c.live && !c.done {
			c.done, c.got.err = true, core.ErrClosed
			waiting = append(waiting, c)
		}
	}
	cs.mu.Unlock()
	for _, c := range waiting {
		c.signal.Notify()
	}
}
