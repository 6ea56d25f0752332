package register

import (
	"cmp"
	"fmt"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Version is a value and its place in the order of all writes: by Counter, and then by Writer where two writers
// chose the same counter. No two writes have the same place.
type Version struct {
	Counter uint64
	Writer  string // the replica that chose the counter
	Value   string
}

// Before reports whether v was written before w.
func (v Version) Before(w Version) bool {
	return cmp.Or(cmp.Compare(v.Counter, w.Counter), cmp.Compare(v.Writer, w.Writer)) < 0
}

func (v Version) String() string { return fmt.Sprintf("%d.%s=%q", v.Counter, v.Writer, v.Value) }

// Fields describes the version to the codec.
func (v *Version) Fields(c *wire.Coder) {
	c.Uint64(1, &v.Counter)
	c.String(2, &v.Writer)
	c.String(3, &v.Value)
}

// State is what a replica must recover after a crash.
type State struct {
	Life    uint64 // number of starts
	Version Version
}

// Fields describes the state to the codec.
func (s *State) Fields(c *wire.Coder) {
	c.Uint64(1, &s.Life)
	wire.Nested(c, 2, &s.Version)
}

// Kind is the type of a message.
type Kind uint8

// The kinds: two requests and their responses.
const (
	Query  Kind = 1 + iota // asks for the replica's version
	Have                   // answers Query with the version
	Store                  // asks to store this version, unless the replica has a newer one
	Stored                 // answers Store: this version or a newer one is stored
)

func (k Kind) String() string {
	names := [...]string{Query: "query", Have: "have", Store: "store", Stored: "stored"}
	if k < Query || k > Stored {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return names[k]
}

// Round identifies one request to all replicas. A response names its round, so it cannot count for another round, or
// for a round from before a restart of the replica (an earlier life).
type Round struct{ Life, Number uint64 }

// Message is what replicas send to each other.
type Message struct {
	Kind    Kind
	Round   Round
	Version Version // set in Have and Store
}

// Fields describes the message to the codec.
func (m *Message) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &m.Kind)
	c.Uint64(2, &m.Round.Life)
	c.Uint64(3, &m.Round.Number)
	wire.Nested(c, 4, &m.Version)
}

func (m Message) String() string {
	text := fmt.Sprintf("%v #%d.%d", m.Kind, m.Round.Life, m.Round.Number)
	if m.Version != (Version{}) {
		text += " " + m.Version.String()
	}
	return text
}
