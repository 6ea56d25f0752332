package nodes

import (
	"encoding/binary"
	"math"
)

// The kinds of frames: those of net.node.go.txt in package overlay.
const (
	frameSignal = iota + 1
	frameDial
	frameAccepted
	frameRefused
	frameData
	frameTaken
	frameEnd
	frameReset
	frameDatagram
)

// frame is a message between nodes: nodeFrame of net.node.go.txt in package overlay, with its data.
type frame struct {
	kind uint64
	at   int64  // virtual time at which it was sent, or arrives, in ns since 1970
	conn uint64 // 0 for a datagram
	peer uint64 // the address of the receiver, and of the sender when it is delivered
	port uint64
	from uint64
	data []byte

	event uint64 // the ID of its sending, in a run that is recorded
}

const frameHead = 7 * 8

// size is that of the encoded frame.
func (f frame) size() int { return frameHead + (len(f.data)+7)&^7 }

// encode writes the frame to the beginning of b and returns the rest.
func (f frame) encode(b []byte) []byte {
	for i, v := range []uint64{f.kind, uint64(f.at), f.conn, f.peer, f.port, f.from, uint64(len(f.data))} {
		binary.NativeEndian.PutUint64(b[8*i:], v)
	}
	copy(b[frameHead:], f.data)
	return b[f.size():]
}

// decodeFrame reads the first frame of b and returns the rest.
func decodeFrame(b []byte) (frame, []byte) {
	field := func(i int) uint64 { return binary.NativeEndian.Uint64(b[8*i:]) }
	f := frame{kind: field(0), at: int64(field(1)), conn: field(2), peer: field(3), port: field(4), from: field(5)}
	f.data = append(f.data, b[frameHead:frameHead+field(6)]...)
	return f, b[f.size():]
}

// never is a moment that does not come.
const never = math.MaxInt64
