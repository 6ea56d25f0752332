package nodes

import (
	"encoding/binary"
	"os"
)

// memory is shared with the process of a node: seededNodeMemory of runtime.node.go.txt in package overlay.
type memory struct {
	file   *os.File
	mapped []byte
}

// The numbers in the memory.
const (
	fieldLink = iota
	fieldProgram
	fieldTag
	fieldPid
	fieldAddress
	fieldNow
	fieldUntil
	fieldNext
	fieldSkew
	fieldStuck
	fieldReceived
	fieldSent
	fieldNameLen
	fieldName
)

const (
	memoryHead   = 4096
	memoryFrames = 128 << 20
	maxName      = 63
)

func (m *memory) set(field int, value uint64) {
	binary.NativeEndian.PutUint64(m.mapped[8*field:], value)
}

func (m *memory) get(field int) uint64 { return binary.NativeEndian.Uint64(m.mapped[8*field:]) }

func (m *memory) setName(name string) {
	m.set(fieldNameLen, uint64(copy(m.mapped[8*fieldName:8*fieldName+maxName], name)))
}

// receive puts the frames that arrive before a moment where the node finds them, and returns the others. Those that do
// not fit follow later.
func (m *memory) receive(pending []frame, until int64) []frame {
	inbox := m.mapped[memoryHead : memoryHead+memoryFrames]
	left := inbox
	for len(pending) > 0 && pending[0].at < until && pending[0].size() <= len(left) {
		left = pending[0].encode(left)
		pending = pending[1:]
	}
	m.set(fieldReceived, uint64(len(inbox)-len(left)))
	return pending
}

// sent returns the frames that the node has sent since the last call.
func (m *memory) sent() []frame {
	var frames []frame
	for left := m.mapped[memoryHead+memoryFrames:][:m.get(fieldSent)]; len(left) > 0; {
		var f frame
		f, left = decodeFrame(left)
		frames = append(frames, f)
	}
	m.set(fieldSent, 0)
	return frames
}
