package nodes

import (
	"math"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// The kinds of frames.
const (
	frameSignal      = shm.FrameSignal
	frameDial        = shm.FrameDial
	frameAccepted    = shm.FrameAccepted
	frameRefused     = shm.FrameRefused
	frameData        = shm.FrameData
	frameTaken       = shm.FrameTaken
	frameEnd         = shm.FrameEnd
	frameReset       = shm.FrameReset
	frameDatagram    = shm.FrameDatagram
	frameUnreachable = shm.FrameUnreachable
	frameTimedOut    = shm.FrameTimedOut
	frameTimeouts    = shm.FrameTimeouts
	frameUnread      = shm.FrameUnread
	frameCallers     = shm.FrameCallers
	framePause       = shm.FramePause
)

// frame is a message between nodes: a shm.Frame with its data.
type frame struct {
	kind uint64
	at   int64 // virtual time at which it was sent, or arrives, in ns since 1970
	conn uint64
	peer uint64 // the address of the receiver, and of the sender when it is delivered
	port uint64
	from uint64
	data []byte

	event uint64 // the ID of its sending, in a run that is recorded
}

// isDatagram reports whether the frame belongs to no connection: it may be lost, and overtake others.
func (f frame) isDatagram() bool { return f.kind == frameDatagram || f.kind == frameUnreachable }

const frameHead = int(unsafe.Sizeof(shm.Frame{}))

// size is that of the encoded frame.
func (f frame) size() int { return frameHead + (len(f.data)+7)&^7 }

// bytesOf returns the memory of a value that has no pointers.
func bytesOf[T shm.Frame | shm.Timeouts](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// encode writes the frame to the beginning of b and returns the rest.
func (f frame) encode(b []byte) []byte {
	copy(b, bytesOf(&shm.Frame{
		Kind: f.kind, At: uint64(f.at), Conn: f.conn, Peer: f.peer, Port: f.port, From: f.from,
		Size: uint64(len(f.data)),
	}))
	copy(b[frameHead:], f.data)
	return b[f.size():]
}

// decodeFrame reads the first frame of b and returns the rest.
func decodeFrame(b []byte) (frame, []byte) {
	var head shm.Frame
	copy(bytesOf(&head), b)
	f := frame{kind: head.Kind, at: int64(head.At), conn: head.Conn, peer: head.Peer, port: head.Port, from: head.From}
	f.data = append(f.data, b[frameHead:][:head.Size]...)
	return f, b[f.size():]
}

// never is a moment that does not come.
const never = math.MaxInt64
