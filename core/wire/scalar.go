package wire

import (
	"math"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// Uint64 visits field n, a number that is usually small. To visit a field is to encode *v, or to decode into *v,
// depending on the Coder's direction.
func (c *Coder) Uint64(n int, v *uint64) {
	c.visit(n)
	if c.decoding {
		*v = c.getVarint(n)
	} else if *v != 0 {
		c.putVarint(n, *v)
	}
}

// Int64 visits a signed number (zigzag: small numbers of either sign are short).
func (c *Coder) Int64(n int, v *int64) {
	c.visit(n)
	if c.decoding {
		*v = protowire.DecodeZigZag(c.getVarint(n))
	} else if *v != 0 {
		c.putVarint(n, protowire.EncodeZigZag(*v))
	}
}

// Duration visits a duration, in nanoseconds.
func (c *Coder) Duration(n int, v *time.Duration) { c.Int64(n, (*int64)(v)) }

// Bool visits a bool.
func (c *Coder) Bool(n int, v *bool) {
	c.visit(n)
	if !c.decoding {
		if *v {
			c.putVarint(n, 1)
		}
		return
	}
	got := c.getVarint(n)
	if got > 1 {
		c.fail(n, "neither false nor true")
	}
	*v = got == 1
}

// Fixed64 visits a number that uses all its bits, such as a hash or a random id. It takes eight bytes.
func (c *Coder) Fixed64(n int, v *uint64) {
	if c.decoding {
		*v = c.getFixed(n)
		return
	}
	c.putFixed(n, *v)
}

// Float64 visits a float, preserving its exact bits.
func (c *Coder) Float64(n int, v *float64) {
	if c.decoding {
		*v = math.Float64frombits(c.getFixed(n))
		return
	}
	c.putFixed(n, math.Float64bits(*v))
}

// Enum visits a value of any unsigned type. A number too large for the type is refused; the message's owner checks
// whether it is a known value.
func Enum[E ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~uint](c *Coder, n int, v *E) {
	c.visit(n)
	if !c.decoding {
		if *v != 0 {
			c.putVarint(n, uint64(*v))
		}
		return
	}
	got := c.getVarint(n)
	*v = E(got)
	if uint64(*v) != got {
		c.fail(n, "too large for its type")
	}
}

// Int visits a value of any signed type (zigzag). A number too large for the type is refused.
func Int[I ~int8 | ~int16 | ~int32 | ~int64 | ~int](c *Coder, n int, v *I) {
	c.visit(n)
	if !c.decoding {
		if *v != 0 {
			c.putVarint(n, protowire.EncodeZigZag(int64(*v)))
		}
		return
	}
	got := protowire.DecodeZigZag(c.getVarint(n))
	*v = I(got)
	if int64(*v) != got {
		c.fail(n, "too large for its type")
	}
}

// putVarint writes field n, which is being visited and is not zero.
func (c *Coder) putVarint(n int, v uint64) {
	c.tag(n, protowire.VarintType)
	c.writeVarint(v)
}

// getVarint reads field n, which is being visited. It is inlined, so that an absent field costs no call.
func (c *Coder) getVarint(n int) uint64 {
	if c.mayHave(n) {
		return c.readVarint(n)
	}
	return 0
}

func (c *Coder) readVarint(n int) uint64 {
	if !c.seek(n, protowire.VarintType) {
		return 0
	}
	if len(c.buf) > 0 && c.buf[0]-1 < 0x7f { // one byte, and not zero
		v := c.buf[0]
		c.buf = c.buf[1:]
		c.advance(n + 1)
		if c.err != nil {
			return 0
		}
		return uint64(v)
	}
	v, ok := c.consume(n)
	if !ok || !c.finishSingular(n, v != 0) {
		return 0
	}
	return v
}

func (c *Coder) putFixed(n int, v uint64) {
	c.visit(n)
	if v != 0 {
		c.tag(n, protowire.Fixed64Type)
		c.buf = protowire.AppendFixed64(c.buf, v)
	}
}

func (c *Coder) getFixed(n int) uint64 {
	c.visit(n)
	if !c.seek(n, protowire.Fixed64Type) {
		return 0
	}
	v, size := protowire.ConsumeFixed64(c.buf)
	if size < 0 {
		c.fail(n, "cut short")
		return 0
	}
	c.buf = c.buf[size:]
	if !c.finishSingular(n, v != 0) {
		return 0
	}
	return v
}

// finishSingular finishes a field that may occur only once and only with a nonzero value: the canonical form of zero is
// absence.
func (c *Coder) finishSingular(n int, nonzero bool) bool {
	if !nonzero {
		c.fail(n, "a zero value is written out")
		return false
	}
	c.advance(n + 1)
	return c.err == nil
}
