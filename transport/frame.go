package transport

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/core"
)

// A connection carries frames: eight bytes of header, then the payload of those kinds that have one.
//
//	byte 0    kind
//	byte 1    class, for the kinds that have one
//	byte 2-3  zero
//	byte 4-7  length, little endian
const headerSize = 8

type kind uint8

const (
	kindHello  kind = 1 // payload: the handshake message (type hello); the first frame of each side
	kindReject kind = 2 // payload: the reason for refusing a dialler, as text
	kindPing   kind = 3 // asks for a pong; length 0
	kindPong   kind = 4 // length 0
	kindWindow kind = 5 // flow control; length: how many more bytes of this class the peer may send
	kindWhole  kind = 6 // payload: a message
	kindBegin  kind = 7 // length: the size of a message whose fragments follow
	kindPart   kind = 8 // payload: the next fragment of the class's message
	kindTurn   kind = 9 // payload: u64, this connection's sequence number; sent before its first message
)

const (
	fragmentSize  = 32 << 10 // a longer message is sent in fragments of this size
	maxHelloBytes = 1 << 10  // the maximum payload of kindHello and kindReject, in bytes
	windowCeiling = 1 << 31  // the maximum length of kindWindow
	turnSize      = 8        // the size of kindTurn's payload
)

var errProtocol = errors.New("protocol violated")

type header struct {
	kind   kind
	class  core.Class // the priority class of the message
	length uint32
}

func (h header) append(b []byte) []byte {
	b = append(b, byte(h.kind), byte(h.class), 0, 0)
	return binary.LittleEndian.AppendUint32(b, h.length)
}

// parseHeader parses the first eight bytes of b. It checks that the kind and the class are known, and that the
// length is within the bounds for all connections. reassembly checks the limits of one connection.
func parseHeader(b []byte) (header, error) {
	if len(b) < headerSize {
		return header{}, fmt.Errorf("%w: header of %d bytes", errProtocol, len(b))
	}
	h := header{kind(b[0]), core.Class(b[1]), binary.LittleEndian.Uint32(b[4:headerSize])}
	top := uint32(0)
	switch h.kind {
	case kindHello, kindReject:
		top = maxHelloBytes
	case kindPing, kindPong:
	case kindTurn:
		top = turnSize
	case kindWindow:
		top = windowCeiling
	case kindWhole, kindPart:
		top = fragmentSize
	case kindBegin:
		top = messageCeiling
	default:
		return header{}, fmt.Errorf("%w: frame of unknown kind %d", errProtocol, b[0])
	}
	if h.length > top {
		return header{}, fmt.Errorf("%w: frame of kind %d and length %d, limit %d",
			errProtocol, b[0], h.length, top)
	}
	if h.class >= core.ClassCount || b[2] != 0 || b[3] != 0 {
		return header{}, fmt.Errorf("%w: frame of kind %d with class %d and reserved %x",
			errProtocol, b[0], b[1], b[2:4])
	}
	return h, nil
}

// hasPayload reports whether length bytes follow the header.
func (h header) hasPayload() bool {
	switch h.kind {
	case kindHello, kindReject, kindWhole, kindPart, kindTurn:
		return true
	}
	return false
}
