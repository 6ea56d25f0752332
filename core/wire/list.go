package wire

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// List encodes or decodes field number n as a list of messages, in order. Elements with only zero fields are kept.
func List[T any, P pointer[T]](c *Coder, n int, list *[]T) {
	if !c.decoding {
		c.visit(n)
		for i := range *list {
			start := c.begin(n)
			c.encode(P(&(*list)[i]))
			c.end(start)
		}
		return
	}
	*list = nil
	for body, ok := c.firstElement(n); ok; body, ok = c.nextElement(n) {
		if *list == nil {
			*list = make([]T, 0, c.capacity(n))
		}
		*list = slices.Grow(*list, 1)[:len(*list)+1] // appends a zero element without copying a large value
		c.decode(n, P(&(*list)[len(*list)-1]), body)
	}
}

// firstElement reads the first element of list n, if there is one.
func (c *Coder) firstElement(n int) (b []byte, ok bool) {
	c.visit(n)
	if !c.mayHave(n) || !c.seek(n, protowire.BytesType) {
		return nil, false
	}
	return c.element(n)
}

// nextElement reads the next element of list n, if there is one.
func (c *Coder) nextElement(n int) (b []byte, ok bool) {
	if c.err != nil {
		return nil, false
	}
	c.advance(n)
	if c.next != n {
		return nil, false
	}
	if c.kind != protowire.BytesType {
		c.fail(n, fmt.Sprintf("wire type %d, want %d", c.kind, protowire.BytesType))
		return nil, false
	}
	return c.element(n)
}

func (c *Coder) element(n int) (b []byte, ok bool) {
	c.elements++
	if c.elements > MaxElements && !c.decodesStored {
		c.fail(n, fmt.Sprintf("more than %d elements in all lists", MaxElements))
		return nil, false
	}
	return c.take(n)
}

// capacity returns the length of list n, after its first element was read.
func (c *Coder) capacity(n int) int {
	tag := protowire.EncodeTag(protowire.Number(n), protowire.BytesType)
	count, maximum := 1, MaxElements-c.elements+1
	for b := c.buf; count < maximum || c.decodesStored; count++ {
		got, size := protowire.ConsumeVarint(b)
		if size < 0 || got != tag {
			break
		}
		_, length := protowire.ConsumeBytes(b[size:])
		if length < 0 {
			break
		}
		b = b[size+length:]
	}
	return count
}
