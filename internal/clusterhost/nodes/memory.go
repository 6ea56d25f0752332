package nodes

import (
	"encoding/binary"
	"os"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/shm"
)

// memory is shared with the process of a node.
type memory struct {
	file   *os.File
	mapped []byte // a shm.Node
}

// The offsets of the numbers in the memory.
const (
	fieldLink    = unsafe.Offsetof(shm.Node{}.Link)
	fieldProgram = unsafe.Offsetof(shm.Node{}.Program)
	fieldTag     = unsafe.Offsetof(shm.Node{}.Tag)
	fieldPid     = unsafe.Offsetof(shm.Node{}.Pid)
	fieldAddress = unsafe.Offsetof(shm.Node{}.Address)
	fieldNow     = unsafe.Offsetof(shm.Node{}.Now)
	fieldUntil   = unsafe.Offsetof(shm.Node{}.Until)
	fieldNext    = unsafe.Offsetof(shm.Node{}.Next)
	fieldSkew    = unsafe.Offsetof(shm.Node{}.Skew)
	fieldStuck   = unsafe.Offsetof(shm.Node{}.Stuck)
)

const maxName = shm.MaxName

func (m *memory) node() *shm.Node { return (*shm.Node)(unsafe.Pointer(&m.mapped[0])) }

func (m *memory) set(field uintptr, value uint64) {
	binary.NativeEndian.PutUint64(m.mapped[field:], value)
}

func (m *memory) get(field uintptr) uint64 { return binary.NativeEndian.Uint64(m.mapped[field:]) }

func (m *memory) setName(name string) { m.node().NameLen = uint64(copy(m.node().Name[:maxName], name)) }

// receive puts the frames that arrive before a moment where the node finds them, and returns the others. Those that do
// not fit follow later.
func (m *memory) receive(pending []frame, until int64) []frame {
	inbox := m.node().Inbox[:]
	left := inbox
	for len(pending) > 0 && pending[0].at < until && pending[0].size() <= len(left) {
		left = pending[0].encode(left)
		pending = pending[1:]
	}
	m.node().Received = uint64(len(inbox) - len(left))
	return pending
}

// sent returns the frames that the node has sent since the last call.
func (m *memory) sent() []frame {
	var frames []frame
	for left := m.node().Outbox[:m.node().Sent]; len(left) > 0; {
		var f frame
		f, left = decodeFrame(left)
		frames = append(frames, f)
	}
	m.node().Sent = 0
	return frames
}
