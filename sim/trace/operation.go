package trace

import "time"

// Operation is one call by a client to a system, and its outcome: an element of a history.
type Operation struct {
	Client int // numbered from 0; a client has one operation at a time
	Input  any
	Output any // nil until the operation has returned
	Ending Ending

	Called Stamp
	Ended  Stamp // zero while it is open
	Effect Stamp // when the system was observed to carry it out; zero if that was not observed
}

// Stamp is a position in a history, and its time. The zero Stamp is no position.
type Stamp struct {
	Position int64         // numbers the calls, effects and endings of one history, from 1; each has its own
	World    int           // which World of the run, from 0
	Step     uint64        // the step of that World; 0 without a World
	At       time.Duration // virtual time; 0 without a World
}

// Ending is how an operation ended.
type Ending uint8

// The endings.
const (
	Open     Ending = iota // not ended: the operation may have happened at any moment since the call, or never
	Returned               // with a response
	Refused                // the operation certainly did not happen, and its client was notified
	Void                   // the operation got no response, and is known not to have happened
)

func (e Ending) String() string { return [...]string{"open", "returned", "refused", "void"}[e] }
