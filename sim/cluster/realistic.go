package cluster

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// These kinds of faults need UseRealisticNetwork.
const (
	// BlackHoles does what Cluster.BlackHole does. The connections stay dead even after Cluster.Calm has ended the
	// faults.
	BlackHoles Fault = "black hole"
	// VanishingHosts does what Node.Vanish does, and restarts the node.
	VanishingHosts Fault = "vanishing host"
	// BadLookups makes the look-ups of a node take 100 ms to 10 s, fail, or return 1 to 4 dead addresses first.
	BadLookups Fault = "bad lookups"
)

// UseRealisticNetwork makes TCP retransmit as on Linux: it waits twice as long after each loss. What a partition has
// dropped then arrives with the next retransmission, so a connection can stall for twice the length of the partition,
// or longer. By default, that data arrives 200 ms after the partition has ended. Call UseRealisticNetwork right after
// New.
func (c *Cluster) UseRealisticNetwork() {
	c.t.Helper()
	c.askHost(control.Request{Action: control.Realistic})
}

// BlackHole makes the current connections between a node and its peers drop all packets permanently, as when a firewall
// has forgotten them. Neither side is notified, and new connections work. Without peers, it hits all connections of the
// node, including its connections to the test. It needs UseRealisticNetwork.
func (c *Cluster) BlackHole(n *Node, peers ...*Node) {
	c.t.Helper()
	n.askHost(control.Request{Action: control.BlackHole, Nodes: namesOf(peers)})
}

// SetAddresses makes a name resolve to the addresses of up to 16 nodes, in this order. An entry that names no node is a
// dead address, at which nothing responds. Without entries, the name leads only to its own node again. The name must be
// valid as the name of a node; see Add. It needs UseRealisticNetwork.
func (c *Cluster) SetAddresses(name string, nodes ...string) {
	c.t.Helper()
	c.askHost(control.Request{Action: control.SetAddresses, Node: name, Nodes: nodes})
}

// Vanish is PowerOff for a machine that is replaced, as a pod is. Nothing responds at its address any more, and its
// name resolves to a new address, at which Restart starts it with its disk. It needs UseRealisticNetwork.
func (n *Node) Vanish() { n.c.t.Helper(); n.askHost(control.Request{Action: control.Vanish}) }

// SetLookups makes each DNS lookup of the machine take some time, up to an hour, and then succeed or fail with a
// temporary error. Lookups of the machine's own name are not affected. It needs UseRealisticNetwork.
func (n *Node) SetLookups(take time.Duration, fail bool) {
	n.c.t.Helper()
	action := control.SetLookups
	if fail {
		action = control.FailLookups
	}
	n.askHost(control.Request{Action: action, By: take})
}
