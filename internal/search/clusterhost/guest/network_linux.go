package guest

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// Event is what passes between a guest and another node, in either direction. It corresponds to a shm.Frame, the
// message between simulated machines, and has the same kinds (FrameData, FrameDial and so on).
type Event struct {
	Kind uint64
	At   int64 // virtual time of sending; set only in events from the guest
	Conn uint64
	Data []byte

	Address, Port, From uint32        // the other node's address, the receiver's port and the sender's port
	Thread              int32         // in a FrameData from the guest: the thread that wrote last
	Timeouts            shm.Timeouts  // in a FrameTimeouts: the TCP timeouts of the socket
	Patience            time.Duration // in a FrameDial: how long the guest waits for the reply
	// ReturnsAfter is set for a reply of the simulated name server. The datagram goes back to the guest itself, after
	// this delay.
	ReturnsAfter time.Duration
	// ReportsCommit asks for a call of Config.Commit if PostgreSQL commits because of this data.
	ReportsCommit bool
}

// confirmThreshold is how many bytes a program reads before they are acknowledged to its peer, which may then send
// more. A node that runs a Go program has the same flow control.
const confirmThreshold = 16 << 10

// linuxTimeouts are the defaults of tcp(7).
var linuxTimeouts = shm.Timeouts{Idle: 7200, Interval: 75, Count: 9}

// Dial opens a connection to a port of the guest, and reports whether the guest listens there. Call Accept next. A
// connection from 127.0.0.1 belongs to the host and has no flow control: neither side acknowledges what it has read.
func (m *Machine) Dial(id uint64, port, peerAddress, peerPort uint32) bool {
	return !m.Ended() && m.network.dial(id, port, peerAddress, peerPort)
}

// Accept lets the guest take the connections that were dialed.
func (m *Machine) Accept() { m.runUntilIdle() }

// Receive delivers an event from another node, and lets the guest run until it waits. It reports whether the guest has
// a socket for the event.
func (m *Machine) Receive(e Event) bool {
	if !m.network.receive(e) {
		return false
	}
	m.runUntilIdle()
	return true
}

// RefusedAddresses returns the addresses outside the cluster that the guest has tried to reach, such as "tcp
// 192.0.2.1:80".
func (m *Machine) RefusedAddresses() []string { return m.network.refused }

// RefusedPorts returns the first ports on the guest's own addresses to which it has tried to connect while nothing
// listened there.
func (m *Machine) RefusedPorts() []int { return m.network.refusedPorts }

// startNetwork is called when the shared memory exists, and the guest does not run yet.
func (m *Machine) startNetwork() error {
	s, inherited, err := newStack(m)
	if err != nil {
		return err
	}
	m.network, m.command.ExtraFiles = s, append(m.command.ExtraFiles, inherited)
	return nil
}

func (m *Machine) send(e Event) {
	e.At = m.now
	m.config.Send(e)
}
