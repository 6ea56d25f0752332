package rpc

import (
	"sync"

	"github.com/windtunnel/windtunnel/core/internal/leaf"
	"github.com/windtunnel/windtunnel/core/wire"
)

// coders encodes and decodes the messages of a node with reused buffers, so that a frame allocates only its bytes.
type coders struct {
	point leaf.Mutex // only its interleaving point is used
}

// coder is used by one task at a time.
type coder struct {
	scratch wire.Scratch
	frame   frame
}

var freeCoders = sync.Pool{New: func() any { return new(coder) }} //simvet:allow no message depends on its coder

// encode returns the bytes of a frame.
func (cs *coders) encode(f *frame) []byte {
	c := cs.take()
	c.frame = *f // a copy, so that f stays on the caller's stack
	b := c.scratch.Marshal(&c.frame)
	c.frame = frame{}
	freeCoders.Put(c)
	return b
}

// decode decodes b into m.
func (cs *coders) decode(b []byte, m wire.Message) error {
	c := cs.take()
	err := c.scratch.Unmarshal(b, m)
	freeCoders.Put(c)
	return err
}

func (cs *coders) take() *coder {
	cs.point.Yield()
	return freeCoders.Get().(*coder)
}
