package transport

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core"
)

// reassembly builds messages from the frames of one connection. It does no I/O: the caller reads the bytes.
//
// Memory is allocated only within the message limit and the flow-control window of the message's priority class, so a
// peer cannot make this side hold more than Window bytes for each class.
type reassembly struct {
	limit   uint32 // the maximum size of a message, in bytes
	partial [core.ClassCount]partialMessage
}

type partialMessage struct {
	body []byte
	got  int  // the number of bytes of body that have been placed
	open bool // The message has begun, and has not been taken yet.
}

// place returns the buffer into which the caller reads the payload of a data frame. The callback open charges a new
// message to the flow-control window, and returns false if the peer sent more than it was granted.
func (r *reassembly) place(h header, open func(class core.Class, cost int) bool) ([]byte, error) {
	p := &r.partial[h.class]
	switch h.kind {
	case kindWhole, kindBegin:
		if p.open {
			return nil, fmt.Errorf("%w: a message of class %v inside another", errProtocol, h.class)
		}
		if h.length > r.limit {
			return nil, fmt.Errorf("%w: a message of %d bytes, limit %d", errProtocol, h.length, r.limit)
		}
		if h.kind == kindBegin && h.length <= fragmentSize {
			return nil, fmt.Errorf("%w: fragments of a message of %d bytes", errProtocol, h.length)
		}
		if !open(h.class, int(h.length)+messageOverhead) {
			return nil, fmt.Errorf("%w: more of class %v than was granted", errProtocol, h.class)
		}
		*p = partialMessage{body: make([]byte, h.length), open: true}
		if h.kind == kindBegin {
			return nil, nil
		}
	case kindPart:
		// Every fragment except the last must be full, so that a peer cannot send many tiny ones.
		if want := min(len(p.body)-p.got, fragmentSize); !p.open || int(h.length) != want {
			return nil, fmt.Errorf("%w: a fragment of %d bytes of class %v, want %d",
				errProtocol, h.length, h.class, want)
		}
	default:
		return nil, fmt.Errorf("%w: frame of kind %d out of place", errProtocol, h.kind)
	}
	payload := p.body[p.got : p.got+int(h.length)]
	p.got += int(h.length)
	return payload, nil
}

// take returns the message of a class once its last payload has been placed and read.
func (r *reassembly) take(class core.Class) (core.Message, bool) {
	p := &r.partial[class]
	if !p.open || p.got < len(p.body) {
		return core.Message{}, false
	}
	m := core.Message{Class: class, Body: p.body}
	*p = partialMessage{}
	return m, true
}
