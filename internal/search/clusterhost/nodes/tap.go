package nodes

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/eventqueue"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// A Tap intercepts frames between the nodes of a Service and the network. It belongs to one run. A Service describes
// the surroundings of the programs that `windtunnel races` starts.
type Tap interface {
	// Take gets each frame that a node sends to another node. The tap passes the frame on by calling send, now or in a
	// later event.
	Take(p Packet, send func(network.Frame))
	// Serve reports whether a request of the test is for the tap. If so, the tap calls respond, now or later.
	Serve(clock *eventqueue.Queue, r control.Request, respond func(control.Reply)) bool
}

// Packet is a frame with the names of its nodes.
type Packet struct {
	network.Frame
	Sender, Receiver string
	Database         *dbwire.Database // the database of the receiver; it has no Kind for other programs
}

// Transfer says that a node has sent or received a frame.
type Transfer struct {
	Node                       string
	Sent                       bool
	At                         time.Duration    // since the beginning of the run
	Kind, Conn, Thread, Parent uint64           // see shm.Frame
	IsGoroutine                bool             // The node is a Go program.
	Database                   *dbwire.Database // the database of the other node; it has no Kind for other programs
}

// observe passes a frame of a node to Service.Observe, unless its peer is the host or does not exist. Service.Read also
// gets the data of a sent frame, unless it is from or to a database.
func (c *cluster) observe(n *node, f frame, sent bool) {
	if c.run.Local == nil || c.run.Local.Service == nil || c.run.Local.Service.Observe == nil {
		return
	}
	if peer := c.roster.byAddress[f.Peer]; peer != nil {
		c.run.Local.Service.Observe(Transfer{
			n.Name, sent, sinceEpoch(f.At), f.Kind, f.Conn, f.Thread, f.Parent, n.program.Guest == nil, peer.database(),
		})
		hasDatabase := n.database().Kind != "" || peer.database().Kind != ""
		if read := c.run.Local.Service.Read; read != nil && sent && !hasDatabase {
			read(f.Data)
		}
	}
}

// noteUnreachable tells the Service that its program has tried to connect to an address that no node has.
func (r *Run) noteUnreachable(from *node, address, port uint64) {
	if !from.isTest() && r.hasLocalServers(from) && r.Local.Service.Unreachable != nil {
		r.Local.Service.Unreachable(address, port)
	}
}

func (r *Run) taps() []Tap {
	if r.Local == nil || r.Local.Service == nil {
		return nil
	}
	return r.Local.Service.Taps
}

// sendThrough passes a frame through taps, and then to the faults and the network.
func (c *cluster) sendThrough(taps []Tap, from, to *node, f frame) {
	if len(taps) == 0 {
		c.replies.transmit(from, to, f)
		return
	}
	taps[0].Take(Packet{f, from.Name, to.Name, to.database()}, func(passed frame) {
		if passed.At != f.At {
			from.noteDeparture(passed, f.At)
		}
		c.sendThrough(taps[1:], from, to, passed)
	})
}
