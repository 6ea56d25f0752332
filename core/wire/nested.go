package wire

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// pointer is the constraint of a message T whose Fields has a pointer receiver.
type pointer[T any] interface {
	*T
	Message
}

// Nested encodes or decodes m as field n of the enclosing message. The field is omitted if all fields of m are zero.
func Nested(c *Coder, n int, m Message) {
	c.visit(n) // records the field's number, which must ascend
	if !c.decoding {
		before := len(c.buf)
		start := c.begin(n)
		c.encode(m)
		if len(c.buf) == start {
			c.buf = c.buf[:before]
			return
		}
		c.end(start)
		return
	}
	var body []byte
	if c.mayHave(n) && c.seek(n, protowire.BytesType) {
		b, ok := c.take(n)
		if !ok {
			return
		}
		if len(b) == 0 {
			c.fail(n, "an empty message is written out")
			return
		}
		body = b
	}
	// An absent message is decoded too, which sets its fields to zero.
	c.decode(n, m, body)
	if body != nil && c.err == nil {
		c.advance(n + 1)
	}
}

// Optional is like Nested, for a message that may be absent. A present message is kept even if all its fields are zero.
func Optional[T any, P pointer[T]](c *Coder, n int, p **T) {
	c.visit(n)
	if !c.decoding {
		if *p != nil {
			start := c.begin(n)
			c.encode(P(*p))
			c.end(start)
		}
		return
	}
	*p = nil
	if !c.mayHave(n) || !c.seek(n, protowire.BytesType) {
		return
	}
	if body, ok := c.take(n); ok {
		*p = new(T)
		c.decode(n, P(*p), body)
		if c.err == nil {
			c.advance(n + 1)
		}
	}
}

// begin writes field n's tag and reserves one byte for the length of what follows, which is usually enough.
func (c *Coder) begin(n int) (start int) {
	c.tag(n, protowire.BytesType)
	c.buf = append(c.buf, 0)
	return len(c.buf)
}

// end writes the length of what was written since start, and moves those bytes if the length needs more than one byte.
func (c *Coder) end(start int) {
	length := len(c.buf) - start
	if length < 0x80 {
		c.buf[start-1] = byte(length)
		return
	}
	more := protowire.SizeVarint(uint64(length)) - 1
	for range more {
		c.buf = append(c.buf, 0)
	}
	copy(c.buf[start+more:], c.buf[start:start+length])
	protowire.AppendVarint(c.buf[:start-1], uint64(length))
}

// encode writes the fields of an inner message.
func (c *Coder) encode(m Message) {
	visited := c.visited
	c.visited = 0
	m.Fields(c)
	c.visited = visited
}

// decode decodes an inner message of field n from body, which is its whole encoding, and then restores the state of
// the outer one.
func (c *Coder) decode(n int, m Message, body []byte) {
	rest, next, kind, visited := c.buf, c.next, c.kind, c.visited
	failed := c.err != nil
	c.depth++
	if c.depth > MaxDepth && !c.decodesStored {
		c.fail(n, fmt.Sprintf("nested more than %d deep", MaxDepth))
	} else {
		c.open(body)
		m.Fields(c)
		c.skipTo(maxNumber + 1)
	}
	c.depth--
	if c.err != nil {
		rest, next = nil, 0
	}
	if c.err != nil && !failed && c.depth <= MaxDepth { // a longer field path in the error would take quadratic memory
		c.err = fmt.Errorf("field %d: %T: %w", n, m, c.err)
	}
	c.buf, c.next, c.kind, c.visited = rest, next, kind, visited
}
