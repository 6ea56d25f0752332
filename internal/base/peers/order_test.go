package peers

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// side is one of two endpoints that dial each other, send numbered messages and lose connections.
type side struct {
	id       uint64
	table    *Table[*half]
	knows    *Peer[*half] // the peer that its dials reached
	dialling *handshake
	halves   []*half // attached here and not ended
	sent     int
	received int
}

// half is one side's view of a connection. What is sent here arrives at the other half in order.
type half struct {
	peer     *Peer[*half]
	other    *half
	turn     uint64 // from TakeTurn: its rank among the connections on which this side has sent
	underway []int  // sent at the other half, not yet received here
	fenced   bool   // Messages that still arrive here are dropped.
	ended    bool
	peerTurn uint64 // the turn of the other half
}

func (h *half) TakeTurn(turn uint64) {
	if h.turn != 0 {
		panic("a second turn")
	}
	h.turn = turn
	h.other.peerTurn = turn
}

// handshake is a dial whose steps may be delayed. The acceptor may attach at any time after its response.
type handshake struct {
	from, to *side
	number   uint64           // the dialler's number for this dial
	near     *half            // the dialler's half
	accepted *Greeting[*half] // set once the acceptor has received the hello
	answered bool             // The dialler has received the response.
}

type network struct {
	sides      [2]*side
	handshakes []*handshake
}

func newNetwork() *network {
	n := &network{}
	for i := range n.sides {
		n.sides[i] = &side{id: uint64(i) + 1, table: New[*half](8)}
	}
	return n
}

func (n *network) dial(from, to *side) {
	if from.dialling != nil || from.knows != nil && from.knows.Current() != nil {
		return // already dialling or connected
	}
	near, far := &half{}, &half{}
	near.other, far.other = far, near
	shake := &handshake{from: from, to: to, near: near, number: from.table.NextDial()}
	from.dialling = shake
	n.handshakes = append(n.handshakes, shake)
}

// step advances a handshake by one step: the acceptor greets and responds, then either side attaches.
func (n *network) step(shake *handshake, acceptor bool) {
	switch {
	case shake.accepted == nil:
		greeting := shake.to.table.Greet(shake.from.id, "dialler", shake.number)
		shake.accepted = &greeting
	case !shake.answered && !acceptor:
		shake.answered = true
		greeting := shake.from.table.GreetDialled(shake.to.id, "acceptor", shake.number)
		shake.from.attach(greeting, shake.near)
		shake.from.knows, shake.from.dialling = greeting.Peer, nil
	case shake.answered && acceptor:
		shake.to.attach(*shake.accepted, shake.near.other)
		n.handshakes = slices.DeleteFunc(n.handshakes, func(s *handshake) bool { return s == shake })
	}
}

func (s *side) attach(g Greeting[*half], h *half) {
	h.peer = g.Peer
	replaced, ok := s.table.Attach(g, h)
	if !ok {
		h.ended = true
		return
	}
	s.halves = append(s.halves, h)
	if replaced != nil {
		s.end(replaced)
	}
}

func (s *side) end(h *half) {
	h.ended, h.fenced = true, true
	s.halves = slices.DeleteFunc(s.halves, func(other *half) bool { return other == h })
	s.table.Detach(h.peer, h)
	h.peer.Inbound.Forget(h)
}

func (s *side) send() {
	if s.knows == nil {
		for _, h := range s.halves { // it has not dialled: it uses the connection that the peer dialled
			s.knows = h.peer
		}
	}
	if s.knows == nil || s.knows.Current() == nil {
		return
	}
	s.sent++
	h := s.knows.Current()
	h.other.underway = append(h.other.underway, s.sent)
}

// receive takes one message from a connection. If none is left and the other side has ended, the connection ends
// here, too.
func (s *side) receive(h *half) error {
	if len(h.underway) == 0 {
		if h.other.ended {
			s.end(h)
		}
		return nil
	}
	message := h.underway[0]
	h.underway = h.underway[1:]
	if h.fenced {
		return nil
	}
	overtaken, ok := h.peer.Inbound.Admit(h, h.peerTurn)
	if overtaken != nil {
		overtaken.fenced = true
	}
	if !ok {
		s.end(h)
		return nil
	}
	if message <= s.received {
		return fmt.Errorf("%d arrived after %d", message, s.received)
	}
	s.received = message
	return nil
}

// run takes random actions on both sides, and fails if a message is received out of order.
func (n *network) run(t *rapid.T, bothDial bool) {
	for range rapid.IntRange(1, 200).Draw(t, "steps") {
		at := rapid.IntRange(0, 1).Draw(t, "side")
		s, peer := n.sides[at], n.sides[1-at]
		switch action := rapid.SampledFrom([]string{
			"dial", "handshake", "handshake", "send", "send", "receive", "receive", "break",
		}).Draw(t, "action"); {
		case action == "dial" && (bothDial || at == 0):
			n.dial(s, peer)
		case action == "handshake" && len(n.handshakes) > 0:
			n.step(rapid.SampledFrom(n.handshakes).Draw(t, "which"), rapid.Bool().Draw(t, "acceptor"))
		case action == "send":
			s.send()
		case action == "receive" && len(s.halves) > 0:
			if err := s.receive(rapid.SampledFrom(s.halves).Draw(t, "from")); err != nil {
				t.Fatal(err)
			}
		case action == "break" && len(s.halves) > 0:
			s.end(rapid.SampledFrom(s.halves).Draw(t, "which"))
		}
	}
}

// deliverAll finishes all handshakes and delivers everything.
func (n *network) deliverAll(t *rapid.T) {
	for busy := true; busy; {
		busy = false
		for _, shake := range slices.Clone(n.handshakes) {
			n.step(shake, shake.answered)
			busy = true
		}
		for _, s := range n.sides {
			for _, h := range slices.Clone(s.halves) {
				busy = busy || len(h.underway) > 0 || h.other.ended
				if err := s.receive(h); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

// recovers lets each side send once more after everything has been delivered. That message must arrive.
func (n *network) recovers(t *rapid.T, bothDial bool) {
	n.deliverAll(t)
	for at, s := range n.sides {
		if bothDial || at == 0 {
			n.dial(s, n.sides[1-at])
			n.deliverAll(t)
		}
		s.send()
		n.deliverAll(t)
		if last := n.sides[1-at].received; last != s.sent {
			t.Fatalf("side %d sent %d, and the last that arrived is %d", at, s.sent, last)
		}
	}
}

func TestMessagesOfAPeerAreAdmittedInTheOrderOfSending(t *testing.T) {
	for name, bothDial := range map[string]bool{"both sides dial": true, "one side dials": false} {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				n := newNetwork()
				n.run(t, bothDial)
				n.recovers(t, bothDial)
			})
		})
	}
}
