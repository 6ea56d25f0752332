package transport

import (
	"encoding/binary"
	"fmt"
)

// The versions of the protocol that this code speaks. The hello itself, and the reject that responds to it, are
// the same in every version: fields may be added at the end, and unknown ones are skipped.
const (
	versionLow  = 2
	versionHigh = 2
)

const helloMagic = "wtun"

// hello is the first frame that each side sends.
//
//	"wtun"  low u16  high u16  endpoint u64  limit u32  window u32  name (u8 length, bytes)  role (the same)
//	dial u64  CR LF CR LF
//
// New fields are added before the CR LF CR LF.
type hello struct {
	low, high uint16 // versions that the sender supports
	endpoint  uint64 // random id of the sending endpoint, drawn when it opened: identifies a restarted process
	limit     uint32 // maximum length of a message that it accepts, in bytes
	window    uint32 // initial flow-control window of each priority class, in bytes
	name      string
	role      string
	dial      uint64 // the dialler's number for this dial, from 1; 0 from the accepting side
}

const (
	helloFixed = len(helloMagic) + 2 + 2 + 8 + 4 + 4 // the size of the fields before the name
	dialSize   = 8

	// helloEnd makes a server of a text protocol respond to a hello immediately, so that the dialler can recognize
	// the protocol.
	helloEnd = "\r\n\r\n"
)

func (h hello) append(b []byte) []byte {
	b = append(b, helloMagic...)
	b = binary.LittleEndian.AppendUint16(b, h.low)
	b = binary.LittleEndian.AppendUint16(b, h.high)
	b = binary.LittleEndian.AppendUint64(b, h.endpoint)
	b = binary.LittleEndian.AppendUint32(b, h.limit)
	b = binary.LittleEndian.AppendUint32(b, h.window)
	for _, text := range []string{h.name, h.role} {
		b = append(b, byte(len(text)))
		b = append(b, text...)
	}
	b = binary.LittleEndian.AppendUint64(b, h.dial)
	return append(b, helloEnd...)
}

func parseHello(b []byte) (hello, error) {
	if len(b) < helloFixed || string(b[:len(helloMagic)]) != helloMagic {
		return hello{}, fmt.Errorf("%w: the peer does not speak this protocol", errProtocol)
	}
	b = b[len(helloMagic):]
	h := hello{
		low:      binary.LittleEndian.Uint16(b),
		high:     binary.LittleEndian.Uint16(b[2:]),
		endpoint: binary.LittleEndian.Uint64(b[4:]),
		limit:    binary.LittleEndian.Uint32(b[12:]),
		window:   binary.LittleEndian.Uint32(b[16:]),
	}
	b = b[helloFixed-len(helloMagic):]
	for _, text := range []*string{&h.name, &h.role} {
		if len(b) == 0 || len(b) < 1+int(b[0]) {
			return hello{}, fmt.Errorf("%w: hello cut short", errProtocol)
		}
		*text, b = string(b[1:1+int(b[0])]), b[1+int(b[0]):]
	}
	if len(b) >= dialSize { // a hello of version 1 has no dial number, and is refused by its version
		h.dial = binary.LittleEndian.Uint64(b)
	}
	return h, h.check()
}

func (h hello) check() error {
	if err := checkName("Name", h.name, 1, nameCeiling); err != nil {
		return fmt.Errorf("%w: %w", errProtocol, err)
	}
	if err := checkName("Role", h.role, 0, roleCeiling); err != nil {
		return fmt.Errorf("%w: %w", errProtocol, err)
	}
	if h.low == 0 || h.low > h.high {
		return fmt.Errorf("%w: hello with versions %d to %d", errProtocol, h.low, h.high)
	}
	if h.limit == 0 || h.limit > messageCeiling || h.window > windowCeiling || h.window < h.limit+messageOverhead {
		return fmt.Errorf("%w: hello with limit %d and window %d", errProtocol, h.limit, h.window)
	}
	return nil
}

// IncompatibleError says that two nodes have no protocol version in common.
type IncompatibleError struct {
	Node, Peer                           string
	NodeLow, NodeHigh, PeerLow, PeerHigh uint16
}

func (e *IncompatibleError) Error() string {
	return fmt.Sprintf("node %s speaks versions %d to %d of the protocol and node %s %d to %d: "+
		"upgrade the earlier release", e.Node, e.NodeLow, e.NodeHigh, e.Peer, e.PeerLow, e.PeerHigh)
}

// checkVersions returns an *IncompatibleError unless two nodes speak a common version.
func checkVersions(mine, theirs hello) error {
	if min(mine.high, theirs.high) < max(mine.low, theirs.low) {
		return &IncompatibleError{mine.name, theirs.name, mine.low, mine.high, theirs.low, theirs.high}
	}
	return nil
}
