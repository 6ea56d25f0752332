package rpc

import (
	"github.com/windtunnel/windtunnel/core/internal/leaf"
	"github.com/windtunnel/windtunnel/core/wire"
)

// coders is a pool of the buffers that a node encodes and decodes messages with, so that a frame allocates only
// its bytes.
type coders struct {
	mu   leaf.Mutex
	free []*coder
}

// coder is used by one task at a time.
type coder struct {
	scratch wire.Scratch
	frame   frame
}

// maxFreeCoders is the maximum number of coders that are kept: about as many as are in use at the same time.
const maxFreeCoders = 64

// encode returns the bytes of a frame.
func (cs *coders) encode(f *frame) []byte {
	c := cs.take()
	c.frame = *f // a copy, so that f stays on the caller's stack
	b := c.scratch.Marshal(&c.frame)
	c.frame = frame{}
	cs.give(c)
	return b
}

// decode decodes b into m.
func (cs *coders) decode(b []byte, m wire.Message) error {
	c := cs.take()
	err := c.scratch.Unmarshal(b, m)
	cs.give(c)
	return err
}

func (cs *coders) take() *coder {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	last := len(cs.free) - 1
	if last < 0 {
		return &coder{}
	}
	c := cs.free[last]
	cs.free = cs.free[:last]
	return c
}

func (cs *coders) give(c *coder) {
	cs.mu.LockNow() // not a preemption point for the simulator: the preceding call of take had one
	defer cs.mu.Unlock()
	if len(cs.free) < maxFreeCoders {
		cs.free = append(cs.free, c)
	}
}
