// Package network carries frames between the nodes of a cluster.
//
// It models latency, partitions, packet loss and the timeouts of TCP. It knows no processes, and does not decide when a
// fault begins: package nodes does. Send gives a Frame its time of arrival, and adds it to the pending frames of the
// receiving Endpoint. A Network belongs to one goroutine.
//
// By default, a partition holds the frames of connections until it ends. A realistic network drops them, and their
// stream retransmits them with backoff.
//
//simvet:outside it is a part of the host of other processes
package network

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/eventqueue"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// Endpoint is a node as the network sees it.
type Endpoint struct {
	Name    string
	Address uint64
	Running bool // whether the node has a process
	Paused  bool
	Off     bool          // whether the machine has no power
	Ran     int64         // end of the latest window (interval of virtual time) that the node has run
	Slow    time.Duration // sum of the delays of the node's slow links
	Frames  uint64        // number of frames that the node has sent or received
	Pending []Frame       // frames on their way to the node, sorted by arrival
}

// Network has the links and connections of a cluster. Set the first group of fields, and then call Reset.
type Network struct {
	Clock   *eventqueue.Queue
	Chooser choice.Chooser
	Label   func(name string) string                         // names a node in the labels of choices
	MaxSlow time.Duration                                    // the most that slow links add to the latency
	OnSend  func(from, to *Endpoint, f Frame) (event uint64) // called for each frame; returns its event in the trace
	OnDrop  func(f Frame, why string)                        // called for a frame that is dropped
	OnWay   func(from, to *Endpoint, f Frame, sent int64)    // called for a frame that nothing has held or dropped

	MinLatency, MaxLatency time.Duration // bounds of a choice for each message
	Realistic              bool          // set by MakeRealistic

	endpoints  []*Endpoint
	wires      map[[2]*Endpoint]*wire // by sender and receiver
	conns      map[uint64]*Conn       // dialed, and not yet ended by both sides
	timers     []*socket              // the sockets whose timeouts are planned
	partitions []*Partition
	streams    map[uint64]*stream // one direction of each connection, if the network is realistic
	// sendingAt is the send time of the frame that is being added to a stream, or 0 if there is none. That time is
	// ahead of Clock.
	sendingAt int64
}

// Reset removes all connections and partitions, and all but the given endpoints. It restores the default latency.
func (nw *Network) Reset(kept ...*Endpoint) {
	nw.MinLatency, nw.MaxLatency = 500*time.Microsecond, time.Millisecond
	nw.endpoints, nw.wires, nw.conns, nw.partitions = kept, map[[2]*Endpoint]*wire{}, map[uint64]*Conn{}, nil
	nw.Realistic, nw.streams = false, map[uint64]*stream{}
}

// MakeRealistic makes partitions drop frames instead of holding them, until Reset. Call it while there is no partition.
func (nw *Network) MakeRealistic() {
	nw.Realistic = true
	for id, conn := range nw.conns {
		if nw.streams[id] == nil {
			nw.addStreams(id, conn.sockets[0].node, conn.sockets[1].node)
		}
	}
}

// Attach adds an endpoint.
func (nw *Network) Attach(n *Endpoint) { nw.endpoints = append(nw.endpoints, n) }

// Lookup returns the endpoint with an address, or nil.
func (nw *Network) Lookup(address uint64) *Endpoint {
	if i := slices.IndexFunc(nw.endpoints, func(n *Endpoint) bool { return n.Address == address }); i >= 0 {
		return nw.endpoints[i]
	}
	return nil
}

const latencyLevels = 16

// ExtraLatency converts the answer of a choice to the time that a message takes beyond MinLatency.
func (nw *Network) ExtraLatency(level int) time.Duration {
	return (nw.MaxLatency - nw.MinLatency) * time.Duration(level) / (latencyLevels - 1)
}

// wire is one direction of the link between two nodes.
type wire struct {
	delays *choice.Stream // delays has the choices of the latencies.
	// timers has the choices for retransmission timers. It is nil until a stream has lost a packet.
	timers *choice.Stream
	// window is the sender's Ran at its last frame. All frames of one window have the same latency.
	window int64
	extra  time.Duration // extra is the latency beyond MinLatency in that window.
	latest int64         // latest is when the last TCP frame arrives. Later frames do not overtake it.
	held   []Frame       // held has the frames that a partition stops.
}

// RetransmitDelay is the retransmission timeout: how long after a partition or a reboot a peer sends its data again.
const RetransmitDelay = 200 * time.Millisecond

func (nw *Network) wire(from, to *Endpoint) *wire {
	w := nw.wires[[2]*Endpoint{from, to}]
	if w == nil {
		w = &wire{delays: choice.NewStream(choice.Delay, nw.Label(from.Name)+">"+nw.Label(to.Name)), window: -1}
		nw.wires[[2]*Endpoint{from, to}] = w
	}
	return w
}

func (nw *Network) latency(from, to *Endpoint) time.Duration {
	return nw.MinLatency + nw.wire(from, to).extra + min(from.Slow+to.Slow, nw.MaxSlow)
}

// Send puts a frame on its way.
func (nw *Network) Send(from, to *Endpoint, f Frame) {
	w := nw.wire(from, to)
	if w.window != from.Ran {
		w.window = from.Ran
		w.extra = nw.ExtraLatency(w.delays.Ask(nw.Chooser, latencyLevels, nil))
	}
	f.Event = nw.OnSend(from, to, f)
	from.Frames++
	to.Frames++
	if f.Kind == shm.FrameDial {
		f.Data = []byte(from.Name) // The receiver needs it for reverse look-ups.
	}
	if nw.Realistic && !f.IsDatagram() {
		nw.sendOnStream(from, to, f)
		return
	}
	sent := f.At
	f.At += int64(nw.latency(from, to))
	if !f.IsDatagram() {
		nw.trackConnection(from, to, f)
	}
	stopped, losses := nw.applyPartitions(from, to, f)
	switch {
	case f.IsDatagram() && (stopped || to.Off):
		nw.OnDrop(f, "it is cut off or down")
	case f.IsDatagram() && losses > 0:
		nw.OnDrop(f, "it is lost")
	case stopped:
		w.held = append(w.held, f)
	case f.IsDatagram():
		nw.OnWay(from, to, f, sent)
		nw.Arrive(to, f)
	default: // TCP sends again what is lost.
		f.At += int64(losses) * int64(RetransmitDelay)
		nw.deliverInOrder(from, to, f, sent)
	}
}

// deliverInOrder lets a frame of a connection arrive, but not before the earlier frames on its wire.
func (nw *Network) deliverInOrder(from, to *Endpoint, f Frame, sent int64) {
	w := nw.wire(from, to)
	f.At = max(f.At, w.latest)
	w.latest = f.At
	nw.noteDelivered(to, f)
	nw.OnWay(from, to, f, sent)
	nw.Arrive(to, f)
}

// Arrive adds a frame to a node's pending frames. If no process runs there, the machine responds, provided that it has
// power.
func (nw *Network) Arrive(n *Endpoint, f Frame) {
	if !n.Running && !n.Off {
		nw.reject(n, f)
		return
	}
	i, _ := slices.BinarySearchFunc(n.Pending, f.At+1, func(f Frame, t int64) int { return cmp.Compare(f.At, t) })
	n.Pending = slices.Insert(n.Pending, i, f)
}

// reject responds to a frame for a process that has ended, as the kernel of its machine would.
func (nw *Network) reject(n *Endpoint, f Frame) {
	nw.OnDrop(f, "no program runs")
	reply := Frame{At: f.At, Conn: f.Conn, Peer: n.Address}
	switch {
	case f.Kind == shm.FrameDial:
		reply.Kind = shm.FrameRefused
	case f.Kind == shm.FrameData, f.Kind == shm.FrameAccepted:
		reply.Kind = shm.FrameReset
	case f.Kind == shm.FrameDatagram && f.Conn == shm.Connected:
		reply.Kind, reply.Conn, reply.Port, reply.From = shm.FrameUnreachable, 0, f.From, f.Port
	}
	if from := nw.Lookup(f.Peer); from != nil && reply.Kind != 0 {
		nw.Send(n, from, reply)
	}
}
