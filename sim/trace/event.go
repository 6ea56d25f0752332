package trace

import (
	"fmt"
	"slices"
	"time"
)

// Kind classifies an event. Kinds are part of the hash, so new ones must be added at the end.
type Kind uint8

// The kinds.
const (
	Step    Kind = iota // a task was resumed; its cause is what woke it
	Start               // a task was started
	End                 // a task ended
	Note                // the program noted a fact
	Log                 // the program logged a line; neither numbered nor hashed
	Send                // a message left
	Deliver             // a message arrived; its cause is the send
	Drop                // a message was lost, alone or with all that was in flight on a broken connection
	Fault               // a fault began or ended
	Node                // a node booted, crashed, was paused or resumed
	Clock               // a clock was changed
	World               // something outside the nodes ran
	Fail                // a check or invariant failed
	Disk                // a node used its disk, or something happened to it
	KindCount
)

var kindNames = [KindCount]string{
	"step", "start", "end", "note", "log", "send", "deliver", "drop", "fault", "node", "clock", "world",
	"fail", "disk",
}

func (k Kind) String() string {
	if k < KindCount {
		return kindNames[k]
	}
	return fmt.Sprintf("kind%d", uint8(k))
}

// MarshalText returns the kind's name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText accepts a kind's name.
func (k *Kind) UnmarshalText(text []byte) error {
	i := slices.Index(kindNames[:], string(text))
	if i < 0 {
		return fmt.Errorf("trace: no kind of event is called %q", text)
	}
	*k = Kind(i)
	return nil
}

// Event is one thing that happened.
type Event struct {
	ID    uint64        `json:"id"`             // its number in the run, from 1; 0 for a log line
	Step  uint64        `json:"step"`           // the step in which it happened, from 1; 0 before the first
	At    time.Duration `json:"at"`             // virtual time since the run began
	Lane  string        `json:"lane"`           // the node, or the node and its task: "g1" or "g1/push"
	Kind  Kind          `json:"kind"`           //
	Cause uint64        `json:"cause"`          // the ID of the event that caused it; 0 if nothing did
	Text  string        `json:"text,omitempty"` // what happened, in a few words
	Hash  uint64        `json:"hash,string"`    // the hash of all events up to this one

	// Relevant reports that the event is known to explain the run's failure, so reports open on it. It is not hashed.
	Relevant bool `json:"-"`

	// Stack is the stack of the code that recorded the event, as returned by runtime.Callers; nil unless
	// requested. It is not hashed, and is valid only in this process.
	Stack []uintptr `json:"-"`
}

// String returns the event as a readable line.
func (e Event) String() string {
	return fmt.Sprintf("%6d +%-12s %-20s %-7s %s", e.Step, seconds(e.At), e.Lane, e.Kind, e.Text)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.6fs", d.Seconds()) }
