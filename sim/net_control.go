package sim

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
)

// This file has the functions with which a test injects network faults itself. The nemesis injects the same faults at
// random: see Faults.

// TraceFault adds a fault that a test injects by its own means, such as a full disk in its fake storage, to the faults
// that a report lists. The methods of World and Node trace their faults themselves.
func (w *World) TraceFault(description string) { w.net.traceFault(description) }

// SetLink configures one direction between two nodes, from now on. Packets in transit keep their latency.
func (w *World) SetLink(from, to string, config LinkConfig) error {
	if err := config.validate(fmt.Sprintf("SetLink(%s, %s)", from, to)); err != nil {
		return err
	}
	l := w.net.link(Link{from, to})
	l.base = config.withDefaults()
	l.refresh()
	return nil
}

// SetPeerName sets the name that a node gives to its peers, as transport.Config.Name does for a real process.
// Endpoints that the node opens from now on use it instead of the node's own name. Two nodes may have the
// same name, as two processes with the same configuration may.
func (w *World) SetPeerName(node *Node, name string) {
	if w.net.names == nil {
		w.net.names = make(map[*Node]string)
	}
	w.net.names[node] = name
}

func (n *network) peerName(node *Node) string {
	if name := n.names[node]; name != "" {
		return name
	}
	return node.name
}

// Partition blocks everything between the nodes of a and the nodes of b, in both directions, until Heal.
// Datagrams are lost. Connections wait, and break after NetworkConfig.KeepAlive; see also NetworkConfig.Realistic.
func (w *World) Partition(a, b []string) {
	a, b = slices.Clone(a), slices.Clone(b)
	w.partition(func(l Link) bool {
		return slices.Contains(a, l.From) && slices.Contains(b, l.To) ||
			slices.Contains(b, l.From) && slices.Contains(a, l.To)
	}, fmt.Sprintf("%v | %v", a, b))
}

// PartitionOneWay is Partition in one direction only, from the first nodes to the second.
func (w *World) PartitionOneWay(from, to []string) {
	from, to = slices.Clone(from), slices.Clone(to)
	w.partition(func(l Link) bool {
		return slices.Contains(from, l.From) && slices.Contains(to, l.To)
	}, fmt.Sprintf("%v > %v", from, to))
}

func (w *World) partition(covers func(Link) bool, sides string) {
	w.net.traceFault(eventtext.Fault(eventtext.Partition, sides))
	w.net.begin(&effect{covers: covers, block: true})
}

// Heal ends every partition, including the partitions of the nemesis.
func (w *World) Heal() {
	w.net.traceFault(string(eventtext.Heal))
	for _, e := range slices.Clone(w.net.effects) {
		if e.block {
			w.net.end(e)
		}
	}
}

// Hold keeps arriving packets at the far end of a link until Release. Unlike a partition it loses nothing,
// and connections never break because of it. One Release ends every Hold of the link.
func (w *World) Hold(key Link) {
	w.net.traceFault(eventtext.Fault(eventtext.Hold, key.String()))
	w.net.begin(&effect{held: key, covers: func(l Link) bool { return l == key }, hold: true})
}

// Release ends a Hold: the packets that waited arrive at once, in their order.
func (w *World) Release(key Link) {
	for _, e := range slices.Clone(w.net.effects) {
		if e.held == key {
			w.net.traceFault(eventtext.Fault(eventtext.Release, key.String()))
			w.net.end(e)
		}
	}
}

// Cut breaks every connection between two nodes. Of the packets in transit from a to b, the last few are lost; their
// number is a recorded choice. All packets from b to a are lost. Node a notices the break at once, and node b when a
// notice of it has arrived.
func (w *World) Cut(a, b string) {
	w.net.traceFault("cut " + a + " " + b)
	for _, side := range w.net.connections(Link{a, b}) {
		side.cut()
	}
}

// HalfOpen breaks every connection between two nodes. a considers it open until its keep-alive expires, and
// what it sends until then is lost. b notices the break at once.
func (w *World) HalfOpen(a, b string) {
	w.net.traceFault("half-open " + a + " " + b)
	for _, side := range w.net.connections(Link{a, b}) {
		side.halfOpen()
	}
}

// BlackHole makes the present connections between two nodes drop everything for good, as when a firewall has forgotten
// them. Neither side gets a notice, and new connections work. It needs a realistic network.
func (w *World) BlackHole(a, b string) {
	w.requireRealistic("BlackHole")
	w.net.traceFault("black hole " + a + " " + b)
	for _, side := range w.net.connections(Link{a, b}) {
		side.blackHole()
	}
}
