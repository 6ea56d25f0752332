package register

import "slices"

// Replica is one replica of a register, as a pure state machine: it receives events and returns what to do. It uses no
// clock, network or disk, starts no task, never blocks, and is deterministic. Only one task may use it.
type Replica struct {
	name    string
	members []string // all replicas, including this one
	state   State
	rounds  uint64       // rounds of requests to the other replicas since the last restart
	open    []*operation // the operations in progress
	ready   Ready
}

// Ready is what the replica's caller must do, in this order.
type Ready struct {
	Persist  *State     // must be on disk before the rest is done; nil if nothing changed
	Messages []Envelope // any of them may be lost
	Answers  []Answer
}

// Envelope is a message and the replica that receives it.
type Envelope struct {
	To      string
	Message Message
}

// Answer is the result of an operation.
type Answer struct {
	Operation uint64
	Outcome   Outcome
	Value     string // the value that was read or written
}

// Outcome is what is known about the effect of an operation that has ended.
type Outcome uint8

// The outcomes.
const (
	Done    Outcome = iota
	Refused         // the operation had no effect, and never will
	Unknown         // the operation may have taken effect, or may still do so
)

// NewReplica returns a replica with the state that was saved last, which is zero at the first start.
func NewReplica(name string, members []string, state State) *Replica {
	r := &Replica{name: name, members: members, state: state}
	r.state.Life++ // the number of starts
	r.changed()
	return r
}

// Read starts a read and returns the operation's number.
func (r *Replica) Read() uint64 { return r.start(&operation{reads: true}) }

// Write starts a write and returns the operation's number.
func (r *Replica) Write(value string) uint64 { return r.start(&operation{value: value}) }

// Step handles a message of another replica. It may be late, duplicated, or from an unknown sender.
func (r *Replica) Step(from string, m Message) {
	if from == r.name || !slices.Contains(r.members, from) {
		return
	}
	switch m.Kind {
	case Query:
		r.send(from, Message{Kind: Have, Round: m.Round, Version: r.state.Version})
	case Store:
		r.keep(m.Version)
		r.send(from, Message{Kind: Stored, Round: m.Round})
	case Have, Stored:
		r.count(from, m)
	}
}

// Tick reports that some time has passed: replicas that have not answered are asked again, and operations that
// have taken too long are ended.
func (r *Replica) Tick() {
	for _, op := range slices.Clone(r.open) {
		op.ticks++
		if op.ticks >= maxTicks {
			r.giveUp(op)
		} else {
			r.sendRequests(op)
		}
	}
}

// Ready returns what to do now. The caller must do all of it and then call Advance, before it calls any other
// method.
func (r *Replica) Ready() Ready { return r.ready }

// Advance reports that everything in Ready has been done.
func (r *Replica) Advance() { r.ready = Ready{} }

// keep stores a version unless the replica has a newer one.
func (r *Replica) keep(v Version) {
	if r.state.Version.Before(v) {
		r.state.Version = v
		r.changed()
	}
}

func (r *Replica) changed() {
	state := r.state
	r.ready.Persist = &state
}

func (r *Replica) send(to string, m Message) {
	r.ready.Messages = append(r.ready.Messages, Envelope{to, m})
}
