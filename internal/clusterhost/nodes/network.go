package nodes

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// network carries frames between nodes.
type network struct {
	minimum, maximum time.Duration          // These bound the latency, which is a choice for each message.
	wires            map[[2]*node]*wire     // wires are indexed by sender and receiver.
	conns            map[uint64]*connection // conns have been dialed, and not yet ended by both sides.
	partitions       []*partition
	traffic          map[*node]traffic // traffic counts the frames between servers.
	replies          replyFaults
}

// newNetwork returns one without connections and faults.
func newNetwork() network {
	return network{
		minimum: defaultMinimum, maximum: defaultMaximum,
		wires: map[[2]*node]*wire{}, conns: map[uint64]*connection{}, traffic: map[*node]traffic{},
		replies: newReplyFaults(),
	}
}

// wire is the way from a node to another one.
type wire struct {
	delays *choice.Stream
	window int64 // window identifies the sender's window, all of whose frames have one latency.
	extra  time.Duration
	latest int64   // latest is when the last TCP frame arrives. Later ones do not overtake it.
	held   []frame // held has the frames that a partition stops.
}

// restartDelay is the retransmission timeout: how long after a partition or a reboot a peer sends its data again.
const restartDelay = 200 * time.Millisecond

// route takes what a node has sent, and says when it arrives.
func (c *cluster) route(n *node) {
	c.readLog(n)
	c.followLocal(n)
	for _, f := range n.process.memory.sent() {
		to := f.peer
		f.peer = n.address
		switch receiver := c.byAddress[to]; {
		case f.kind == frameTimeouts, f.kind == frameUnread:
			c.noteSocket(n, f)
		case to == hostAddress:
			c.at(f.at+int64(c.minimum), func() { c.converse(n, f) })
		case receiver != nil:
			c.transmit(n, receiver, f)
		case f.kind == frameDial: // no machine has the address
			c.arrive(n, frame{kind: frameRefused, at: f.at + 2*int64(c.minimum), conn: f.conn, peer: to})
		}
	}
	if n.disk != nil {
		c.fail(n.disk.Follow())
	}
	c.noteWrites(n)
	if n.result != nil {
		c.gone(n)
	}
}

// send puts a frame on its way.
func (c *cluster) send(from, to *node, f frame) {
	w := c.wires[[2]*node{from, to}]
	if w == nil {
		w = &wire{delays: choice.NewStream(choice.Delay, c.label(from.name)+">"+c.label(to.name)), window: -1}
		c.wires[[2]*node{from, to}] = w
	}
	if w.window != from.ran {
		w.window = from.ran
		level := w.delays.Ask(c.Chooser, latencyLevels, nil)
		w.extra = (c.maximum - c.minimum) * time.Duration(level) / (latencyLevels - 1)
	}
	f.event = c.record.sent(from, to, f)
	sent := f.at
	f.at += int64(c.minimum + w.extra + c.linkDelay(from, to))
	from.frames++
	to.frames++
	if f.kind == frameDial {
		f.data = []byte(from.name) // The receiver needs it for reverse look-ups.
	}
	if !f.isDatagram() {
		c.follow(from, to, f)
	}
	stopped, losses := c.cross(from, to, f)
	switch {
	case f.isDatagram() && (stopped || to.off):
		c.record.dropped(f, "it is cut off or down")
	case f.isDatagram() && losses > 0:
		c.record.dropped(f, "it is lost")
	case stopped:
		w.held = append(w.held, f)
	default:
		if !f.isDatagram() { // TCP sends again what is lost, and keeps the order
			f.at = max(f.at+int64(losses)*int64(restartDelay), w.latest)
			w.latest = f.at
			c.delivered(to, f)
		}
		c.countTraffic(from, to)
		if c.disturbed != nil && (f.kind == frameData && c.conns[f.conn] != nil || f.kind == frameDatagram) {
			c.noteMessage(message{from: from, to: to, kind: c.kindOf(from, to, f), sent: sent, arrives: f.at})
		}
		c.arrive(to, f)
	}
}

// arrive adds a frame to those that a node receives. Where no process runs, the machine responds, if it has power.
func (c *cluster) arrive(n *node, f frame) {
	if n.process == nil && !n.off {
		c.reject(n, f)
		return
	}
	i, _ := slices.BinarySearchFunc(n.pending, f.at+1, func(f frame, t int64) int { return cmp.Compare(f.at, t) })
	n.pending = slices.Insert(n.pending, i, f)
}

// reject responds to a frame for a process that has ended, as the kernel of its machine would.
func (c *cluster) reject(n *node, f frame) {
	c.record.dropped(f, "no program runs")
	reply := frame{at: f.at, conn: f.conn, peer: n.address}
	switch {
	case f.kind == frameDial:
		reply.kind = frameRefused
	case f.kind == frameData, f.kind == frameAccepted:
		reply.kind = frameReset
	case f.kind == frameDatagram && f.conn == shm.Connected:
		reply.kind, reply.conn, reply.port, reply.from = frameUnreachable, 0, f.from, f.port
	}
	if from := c.byAddress[f.peer]; from != nil && reply.kind != 0 {
		c.send(n, from, reply)
	}
}

var hostAddress = shm.AddressOf(shm.HostName)
