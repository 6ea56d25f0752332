package wire

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

const maxNumber = int(protowire.MaxValidNumber)

// usedKinds has a bit for each wire type that may occur: all but groups.
const usedKinds uint8 = 1<<protowire.VarintType | 1<<protowire.Fixed64Type | 1<<protowire.BytesType |
	1<<protowire.Fixed32Type

// Coder encodes or decodes a message's fields one by one. A Message receives it in Fields and must not keep it.
type Coder struct {
	buf      []byte // encoding: everything written; decoding: what follows the next field's tag
	visited  int    // the last field that the message visited
	decoding bool
	plain    plainValue // the part of a Plain message that is visited next; see inner

	// Decoding only.
	next          int            // the number of the next field in buf, 0 if there is none
	kind          protowire.Type // its wire type
	decodesStored bool           // the input is stored data, to which MaxDepth and MaxElements do not apply
	depth         int
	elements      int // decoded so far, in all lists
	err           error
	recent        *recentStrings // cache of decoded strings; nil unless the caller has passed a Scratch
}

// Decoding reports whether the message is being decoded, for the rare field whose form in memory differs from its
// form on the wire.
func (c *Coder) Decoding() bool { return c.decoding }

// Fail refuses the message that is being decoded, because its Fields found an invalid value. It has no effect while
// encoding or after another error.
func (c *Coder) Fail(reason string) {
	if c.decoding {
		c.fail(c.visited, reason)
	}
}

// visit records that the message visits field n.
func (c *Coder) visit(n int) {
	if n <= c.visited || n > maxNumber {
		panic(orderError{n, c.visited}) // cheap enough for visit to be inlined
	}
	c.visited = n
}

// orderError is the panic of a message that visits its fields out of order.
type orderError struct{ field, after int }

func (e orderError) Error() string {
	return fmt.Sprintf("wire: field %d visited after field %d", e.field, e.after)
}

// open starts decoding a message whose encoding is b.
func (c *Coder) open(b []byte) {
	c.buf, c.visited, c.next = b, 0, 0
	if len(b) > 0 {
		c.advance(1)
	}
}

// mayHave reports whether field n may still come in the input. Most fields of most messages are zero, and so absent.
func (c *Coder) mayHave(n int) bool { return uint(c.next-1) < uint(n) }

// seek goes to field n, which is being visited, and reports whether it is present with the expected wire type.
func (c *Coder) seek(n int, kind protowire.Type) bool {
	return c.next == n && c.kind == kind || c.seekPast(n, kind)
}

// seekPast is seek for input that has an unknown field first, or the wrong wire type.
func (c *Coder) seekPast(n int, kind protowire.Type) bool {
	c.skipTo(n)
	if c.next != n {
		return false
	}
	if c.kind != kind {
		c.fail(n, fmt.Sprintf("wire type %d, want %d", c.kind, kind))
		return false
	}
	return true
}

// skipTo skips the fields below n. They are unknown, because known fields were read when they were visited. An unknown
// field may be a list, so its number may repeat.
func (c *Coder) skipTo(n int) {
	for c.next != 0 && c.next < n {
		size := protowire.ConsumeFieldValue(protowire.Number(c.next), c.kind, c.buf)
		if size < 0 {
			c.fail(c.next, "unknown field is cut short or invalid")
			return
		}
		c.buf = c.buf[size:]
		c.advance(c.next)
	}
}

// advance reads the next tag, whose number must be at least minimum.
func (c *Coder) advance(minimum int) {
	if len(c.buf) == 0 {
		c.next = 0
		return
	}
	// The tags of the first 15 fields take one byte.
	if tag := c.buf[0]; tag < 0x80 && int(tag>>3) >= minimum && usedKinds>>(tag&7)&1 != 0 {
		c.buf, c.next, c.kind = c.buf[1:], int(tag>>3), protowire.Type(tag&7)
		return
	}
	tag, ok := c.consume(minimum)
	if !ok {
		return
	}
	number, kind := tag>>3, protowire.Type(tag&7)
	switch {
	case number == 0 || number > uint64(maxNumber):
		c.fail(minimum, "the next field's number is out of range")
	case int(number) < minimum:
		c.fail(int(number), fmt.Sprintf("stands at or after field %d: repeated, or out of order", minimum-1))
	case usedKinds>>kind&1 == 0:
		c.fail(int(number), fmt.Sprintf("wire type %d is not used", kind))
	default:
		c.next, c.kind = int(number), kind
	}
}

// consume reads one varint, which must be in its shortest form. n is the field number for an error.
func (c *Coder) consume(n int) (v uint64, ok bool) {
	if len(c.buf) > 0 && c.buf[0] < 0x80 {
		v = uint64(c.buf[0])
		c.buf = c.buf[1:]
		return v, true
	}
	v, size := protowire.ConsumeVarint(c.buf)
	if size < 0 || c.buf[size-1] == 0 {
		c.fail(n, "a number is cut short, too long, or not in its shortest form")
		return 0, false
	}
	c.buf = c.buf[size:]
	return v, true
}

// take reads field n's length and then that many bytes, which alias the input.
func (c *Coder) take(n int) (b []byte, ok bool) {
	length, ok := c.consume(n)
	if !ok {
		return nil, false
	}
	if length > uint64(len(c.buf)) {
		c.fail(n, fmt.Sprintf("length %d, but %d bytes are left", length, len(c.buf)))
		return nil, false
	}
	b = c.buf[:length:length]
	c.buf = c.buf[length:]
	return b, true
}

// fail keeps the first error and drops the rest of the input, so that fields visited later are zero.
func (c *Coder) fail(n int, reason string) {
	if c.err == nil {
		c.err = fmt.Errorf("field %d: %w: %s", n, ErrMalformed, reason)
	}
	c.buf, c.next = nil, 0
}

// tag writes the tag of field n.
func (c *Coder) tag(n int, kind protowire.Type) {
	c.writeVarint(uint64(n)<<3 | uint64(kind))
}

// writeVarint writes a varint. Unlike protowire's function, it is inlined.
func (c *Coder) writeVarint(v uint64) {
	for ; v >= 0x80; v >>= 7 {
		c.buf = append(c.buf, byte(v)|0x80)
	}
	c.buf = append(c.buf, byte(v))
}
