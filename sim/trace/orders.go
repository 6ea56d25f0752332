package trace

import (
	"math/bits"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Orders records which events of a run came before which others at each node, and keeps each such pair as one
// of 65,536 bits. A pair that no earlier run had shows that this run took a different course. The zero value
// is ready to use. An Orders is for one run, and not safe for concurrent use.
//
// It is the timeline of FEST (Li, Desai and Padhye, "Feedback-guided Adaptive Testing of Distributed Systems
// Designs", NSDI 2026). An event is identified by what happened and to which role, not to which instance:
//
//	a step     of a task, by the parts of its name that describe its role: "job/ID/to/CLIENT" is job and to
//	a fact     by its Go type, and the words of its text that are in capitals, as names of states are
//	a message  that arrives, by its class and sender
//	a change   of the node: a crash, a boot
//
// Two jobs of a gate, or two workers, are treated as the same, because numbers in names are ignored. Events
// outside the nodes are not recorded, only what the nodes do as a result. Pairs are hashed: when two share a
// bit, the second does not count as new.
type Orders struct {
	set          OrderSet
	nodes        map[string]*nodeEvents
	lanes        map[uint64]place // by lane ID
	unidentified pending
}

// OrderSet is a set of hashed pairs of events.
type OrderSet [OrderBits / 64]uint64

// OrderBits is the maximum number of pairs of events that can be distinguished.
const OrderBits = 1 << 16

// maxEvents bounds the distinct events of a node in a run. Later ones are ignored, because the number of
// pairs grows with the square.
const maxEvents = 512

// place describes a lane.
type place struct {
	node *nodeEvents
	role uint64 // hash of the names of node and task
	task uint64 // 0 for the lane of the node itself
}

// nodeEvents holds the events at one node, in the order in which each first happened.
type nodeEvents struct {
	first []eventClass
	known map[uint64]int // for each eventClass.what, how many elements of first it has been paired with
}

// eventClass is a set of events that are not distinguished.
type eventClass struct{ what, task uint64 }

// pending is an event that is not identified yet.
type pending struct {
	at    place
	what  uint64
	isSet bool
}

// Set returns the pairs recorded so far.
func (o *Orders) Set() *OrderSet { return &o.set }

// reset clears the nodes but keeps the pairs, because the nodes of another World have the same names.
func (o *Orders) reset() {
	o.nodes, o.lanes, o.unidentified = make(map[string]*nodeEvents), make(map[uint64]place), pending{}
}

// addEvent records an event. If its kind does not identify it, the event waits for a call of identify.
func (o *Orders) addEvent(lane *Lane, kind Kind, x uint64) {
	o.unidentified.isSet = false
	switch kind {
	case Step:
		at := o.place(lane)
		o.add(at, at.role)
	case Deliver:
		o.unidentified = pending{at: o.place(lane), what: uint64(kind) | x<<8, isSet: true}
	case Note, Node:
		o.unidentified = pending{at: o.place(lane), what: uint64(kind), isSet: true}
	}
}

// identify identifies the last event.
func (o *Orders) identify(what string, text []byte) {
	if n := o.unidentified; n.isSet {
		o.unidentified.isSet = false
		o.add(n.at, choice.Mix(n.at.role, hashCapitals(hashLetters(n.what, what), text)))
	}
}

// add pairs an event with all earlier ones at its node, except those of its own task: their order is the
// same in every schedule.
func (o *Orders) add(at place, what uint64) {
	node := at.node
	before, known := node.known[what]
	if !known {
		if len(node.first) == maxEvents {
			return
		}
		node.first = append(node.first, eventClass{what, at.task})
	}
	if before == len(node.first) {
		return
	}
	for _, earlier := range node.first[before:] {
		if at.task == 0 || earlier.task != at.task {
			o.set.add(choice.Mix(earlier.what, what))
		}
	}
	node.known[what] = len(node.first)
}

func (o *Orders) place(lane *Lane) place {
	at, ok := o.lanes[lane.id]
	if ok {
		return at
	}
	name := nodeOf(lane.name)
	if o.nodes[name] == nil {
		o.nodes[name] = &nodeEvents{known: make(map[uint64]int)}
	}
	at = place{node: o.nodes[name], role: roleOf(lane.name)}
	if name != lane.name {
		at.task = lane.id
	}
	o.lanes[lane.id] = at
	return at
}

func (s *OrderSet) add(hash uint64) { s[hash%OrderBits/64] |= 1 << (hash % 64) }

// Len returns the number of pairs.
func (s *OrderSet) Len() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// Add adds the pairs of more to s, and returns how many of them were new.
func (s *OrderSet) Add(more *OrderSet) (fresh int) {
	for i, word := range more {
		fresh += bits.OnesCount64(word &^ s[i])
		s[i] |= word
	}
	return fresh
}
