package wire

import (
	"errors"
	"fmt"
	"sync"
)

const (
	// MaxDepth bounds the nesting of messages in Unmarshal.
	MaxDepth = 16
	// MaxElements bounds the elements of all lists of messages and strings in one Unmarshal: two bytes on the wire
	// may take hundreds in memory.
	MaxElements = 1 << 17
)

// ErrMalformed matches every error of Unmarshal.
var ErrMalformed = errors.New("malformed message")

// Message is a value that can be encoded. Fields visits each field once, in ascending order, in both directions;
// which fields it visits must not depend on their values.
type Message interface {
	Fields(c *Coder)
}

// scratches keeps Marshal from growing its result in many steps.
var scratches = sync.Pool{New: func() any { return new(Scratch) }} //simvet:allow no encoding depends on its Scratch

// Marshal returns the encoding of m.
func Marshal(m Message) []byte {
	s := scratches.Get().(*Scratch)
	b := s.Marshal(m)
	scratches.Put(s)
	return b
}

// Append appends the encoding of m to b. It panics if m visits its fields out of order, which is a programming
// error. It does not enforce MaxDepth and MaxElements: beyond them only UnmarshalStored decodes the bytes.
func Append(b []byte, m Message) []byte {
	c := Coder{buf: b}
	m.Fields(&c)
	return c.buf
}

// Unmarshal decodes b into m. []byte fields of m alias b. After an error m contains some of the fields.
func Unmarshal(b []byte, m Message) error {
	return new(Coder).unmarshal(b, m)
}

// UnmarshalStored is Unmarshal for what this program has stored itself. MaxDepth and MaxElements, which protect from
// peers, do not apply: what could be written can be read.
func UnmarshalStored(b []byte, m Message) error {
	return (&Coder{decodesStored: true}).unmarshal(b, m)
}

func (c *Coder) unmarshal(b []byte, m Message) error {
	c.decoding = true
	c.open(b)
	m.Fields(c)
	c.skipTo(maxNumber + 1)
	if c.err != nil {
		return fmt.Errorf("wire: %T: %w", m, c.err)
	}
	return nil
}
