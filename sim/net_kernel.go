package sim

import (
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file is the network's interface to the kernel, the World's scheduler; kernel.go is the other side.

// netRank makes the network's actions at an instant run before the tasks of that instant.
const netRank = 0

func (n *network) now() time.Duration { return n.world.now }

func (n *network) after(d time.Duration, f func()) *ticket { return n.world.after(d, netRank, f) }

// afterPacket makes a packet arrive after d. A packet has its own ticket, its handle in the schedule, so that sending
// it allocates nothing.
func (n *network) afterPacket(d time.Duration, p *packet) {
	n.world.scheduleAt(&p.ticket, n.world.now+d, netRank, p.cause)
}

// fire implements callback.
func (p *packet) fire() { p.arrive() }

func (n *network) choose(s *choice.Stream, alternatives int, weights []uint32) int {
	return n.world.choose(s, alternatives, weights)
}

// nodeDown is called when a node has crashed: nothing listens at its addresses any more, and packets not yet
// transmitted are lost. If only the process has crashed, its peers learn of it from a notice that the connection is
// broken. If the machine has crashed too, they learn of it when their keep-alive times out, or from a reset once the
// machine has rebooted.
func (n *network) nodeDown(node *Node) {
	for _, e := range n.endpointsOf(node) {
		e.closeConnections(func(side *conn) { side.crash(node.host.state != hostUp) })
	}
	node.runPostponed()
}

func (n *network) endpointsOf(node *Node) []*endpoint {
	var own []*endpoint
	for _, e := range n.addresses.inOrder {
		if e.node == node {
			own = append(own, e)
		}
	}
	return own
}

// crash breaks the connection of a side whose process is gone.
func (e *conn) crash(machineCrash bool) {
	if machineCrash {
		e.stopRetransmitting()
	}
	if e.broken {
		e.noticeBreak()
		return
	}
	e.loseQueued()
	e.breakConnection(loseTail, loseAll) // This side may lose its last packets, and the other side loses all.
	if machineCrash {
		e.other.noticeBySilence()
	} else {
		e.other.sendBreakNotice()
	}
	e.noticeBreak()
}

// whenRunning calls f now, or when the node is no longer paused, which may be because it has crashed.
func (n *Node) whenRunning(f func()) {
	if n.paused {
		n.postponed = append(n.postponed, f)
	} else {
		f()
	}
}

func (n *Node) runPostponed() {
	postponed := n.postponed
	n.postponed = nil
	for _, f := range postponed {
		f()
	}
}
