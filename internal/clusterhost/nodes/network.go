package nodes

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// network carries frames between nodes.
type network struct {
	minimum, maximum time.Duration          // the latency; how much longer than the minimum a message takes is a choice
	wires            map[[2]*node]*wire     // from one node to another
	conns            map[uint64]*connection // that have been dialed, and not ended by both sides
	partitions       []*partition
	traffic          map[*node]traffic // between servers
}

// newNetwork returns one without connections and faults.
func newNetwork() network {
	return network{
		minimum: defaultMinimum, maximum: defaultMaximum,
		wires: map[[2]*node]*wire{}, conns: map[uint64]*connection{}, traffic: map[*node]traffic{},
	}
}

// connection is one between two nodes.
type connection struct {
	client, server *node
	ended          *node // the first of them that sends no more data; nil: both may
}

// peer returns the other end.
func (c *connection) peer(n *node) *node {
	if c.client != n {
		return c.client
	}
	return c.server
}

// wire is the way from a node to another one.
type wire struct {
	delays *choice.Stream
	window int64 // what is sent in one window has one latency
	extra  time.Duration
	latest int64   // when the latest frame of a connection arrives: they do not overtake each other
	held   []frame // by a partition
}

// restartDelay is how long a connection rests until its side that was cut off, or that is up again, hears from the
// other one: that sends again.
const restartDelay = 200 * time.Millisecond

// keepAlive is how long a program waits for a machine that does not answer, as Go's connections do by default, and
// probe is how often it asks.
const (
	probe     = 15 * time.Second
	keepAlive = 10 * probe
)

// route takes what a node has sent, and says when it arrives.
func (c *cluster) route(n *node) {
	c.readLog(n)
	for _, f := range n.process.memory.sent() {
		to := f.peer
		f.peer = n.address
		switch receiver := c.byAddress[to]; {
		case to == hostAddress:
			c.at(f.at+int64(c.minimum), func() { c.converse(n, f) })
		case receiver != nil:
			c.send(n, receiver, f)
		case f.kind == frameDial: // no machine has the address
			c.arrive(n, frame{kind: frameRefused, at: f.at + 2*int64(c.minimum), conn: f.conn, peer: to})
		}
	}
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
	f.at += int64(c.minimum + w.extra + from.slow + to.slow)
	from.frames++
	to.frames++
	c.follow(from, to, f)
	stopped, losses := c.cross(from, to, f)
	switch {
	case f.kind == frameDatagram && (stopped || to.process == nil):
		c.record.dropped(f, "it is cut off or down")
	case f.kind == frameDatagram && losses > 0:
		c.record.dropped(f, "it is lost")
	case stopped:
		w.held = append(w.held, f)
	default:
		if f.kind != frameDatagram { // TCP sends again what is lost, and keeps the order
			f.at = max(f.at+int64(losses)*int64(restartDelay), w.latest)
			w.latest = f.at
		}
		c.countTraffic(from, to)
		c.arrive(to, f)
	}
}

// follow keeps the list of connections.
func (c *cluster) follow(from, to *node, f frame) {
	conn := c.conns[f.conn]
	switch {
	case f.kind == frameDial:
		c.conns[f.conn] = &connection{client: from, server: to}
	case conn == nil:
	case f.kind == frameReset, f.kind == frameRefused, f.kind == frameEnd && conn.ended == to:
		delete(c.conns, f.conn)
	case f.kind == frameEnd:
		conn.ended = from
	}
}

// arrive adds a frame to those that a node receives. Where no process runs, the machine answers, if it has power.
func (c *cluster) arrive(n *node, f frame) {
	if n.process == nil && !n.off {
		c.answer(n, f)
		return
	}
	i, _ := slices.BinarySearchFunc(n.pending, f.at+1, func(f frame, t int64) int { return cmp.Compare(f.at, t) })
	n.pending = slices.Insert(n.pending, i, f)
}

// answer is what a machine does with a frame for a process that has ended.
func (c *cluster) answer(n *node, f frame) {
	c.record.dropped(f, "no program runs")
	from, kind := c.byAddress[f.peer], uint64(0)
	switch f.kind {
	case frameDial:
		kind = frameRefused
	case frameData, frameAccepted:
		kind = frameReset
	}
	if from != nil && kind != 0 {
		c.send(n, from, frame{kind: kind, at: f.at, conn: f.conn, peer: n.address})
	}
}

// closed ends the connections of a process that has ended: the others learn of it.
func (c *cluster) closed(n *node) {
	for _, id := range c.connsOf(n) {
		peer := c.conns[id].peer(n)
		delete(c.conns, id)
		c.send(n, peer, frame{kind: frameEnd, at: c.now, conn: id, peer: n.address})
	}
	for pending := n.pending; len(pending) > 0; pending = pending[1:] {
		c.answer(n, pending[0])
	}
	n.pending = nil
}

// lost resets the connections of a machine that has lost its power, when the others notice it at the latest.
func (c *cluster) lost(n *node) {
	for _, id := range c.connsOf(n) {
		peer := c.conns[id].peer(n)
		delete(c.conns, id)
		if peer == c.test {
			n.unanswered = append(n.unanswered, id)
		}
		c.after(keepAlive, func() { c.reset(peer, n, id) })
	}
}

// reset ends a node's side of a connection with another one.
func (c *cluster) reset(n, peer *node, conn uint64) {
	if n.process != nil {
		c.arrive(n, frame{kind: frameReset, at: c.now, conn: conn, peer: peer.address})
	}
}

// connsOf returns the connections of a node, in their order.
func (c *cluster) connsOf(n *node) []uint64 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.conns)), func(id uint64) bool {
		return c.conns[id].client != n && c.conns[id].server != n
	})
}

// addressOf returns the address of a machine in the network of the nodes: nodeLookup of net.node.go.txt in package
// overlay.
func addressOf(name string) uint64 {
	hash := uint32(2166136261)
	for _, c := range []byte(name) {
		hash = (hash ^ uint32(c)) * 16777619
	}
	part := func(shift uint) uint64 { return uint64(1 + hash>>shift%254) }
	return 10<<24 | part(0)<<16 | part(8)<<8 | part(16)
}

var hostAddress = addressOf("cluster.windtunnel")
