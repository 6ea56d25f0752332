package nodes

import (
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/process/memfile"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
)

type frame = network.Frame

// memory is the memory that the host shares with the process of a node.
type memory struct{ *memfile.Shared[shm.Node] }

func newMemory() (memory, error) {
	shared, err := memfile.Share[shm.Node]("node")
	return memory{shared}, err
}

func (m memory) setName(name string) {
	m.Value.NameLen = uint64(copy(m.Value.Name[:shm.MaxName], name))
}

// receive copies the frames that arrive before until into the node's inbox, and returns the remaining frames. Frames
// that do not fit are delivered later.
func (m memory) receive(pending []frame, until int64) []frame {
	inbox := m.Value.Inbox[:]
	left := inbox
	for len(pending) > 0 && pending[0].At < until && pending[0].Size() <= len(left) {
		left = pending[0].Encode(left)
		pending = pending[1:]
	}
	m.Value.Received = uint64(len(inbox) - len(left))
	return pending
}

// sent returns the frames that the node has sent since the last call.
func (m memory) sent() []frame {
	var frames []frame
	for left := m.Value.Outbox[:m.Value.Sent]; len(left) > 0; {
		var f frame
		f, left = network.DecodeFrame(left)
		frames = append(frames, f)
	}
	m.Value.Sent = 0
	return frames
}
