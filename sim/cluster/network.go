package cluster

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// Partition separates the given nodes from all other nodes, and from the test. They still reach each other. Connections
// stay open, and what is sent over them arrives after Heal, unless their keep-alive or TCP_USER_TIMEOUT ends them
// first, as on Linux. Several partitions can be in force at once.
func (c *Cluster) Partition(side ...*Node) {
	c.t.Helper()
	c.askHost(control.Request{Action: control.Partition, Nodes: namesOf(side)})
}

// Links selects the links between two groups of nodes, and says what Split does to them.
type Links struct {
	From []*Node
	// To is the other group. If it is empty, that is all other servers: the nodes with a program of Start or StartFunc.
	To []*Node
	// OneWay affects only the packets that From sends to To. No new connection is made in either direction.
	OneWay bool
	// Loss is how many of a thousand packets are lost, up to 999; 0 means that none passes. TCP sends a lost packet
	// again after 200 ms, and loses it at most three times; but see UseRealisticNetwork.
	Loss int
}

// Split is Partition between two groups of nodes. The test reaches both, so it can see a split brain or a stale read.
// A node that is in neither group is a bridge. For a flapping link, call Split and Heal in a loop.
//
//	c.Split(cluster.Links{From: []*cluster.Node{c.Busiest()}})     // isolate the leader
//	c.Split(cluster.Links{From: nodes[:2], To: nodes[3:]})         // nodes[2] is a bridge
//	c.Split(cluster.Links{From: nodes[:1], OneWay: true, Loss: 50}) // 5% of what nodes[0] sends is lost
func (c *Cluster) Split(l Links) {
	c.t.Helper()
	links := control.Links{Others: namesOf(l.To), OneWay: l.OneWay, Loss: l.Loss}
	c.askHost(control.Request{Action: control.Split, Nodes: namesOf(l.From), Split: links})
}

// Busiest returns the server that has exchanged the most messages with other servers in the last few seconds. Among
// three or more that have a leader, that is usually the leader. Compare it with other nodes by Name.
func (c *Cluster) Busiest() *Node {
	c.t.Helper()
	return &Node{c, c.askHost(control.Request{Action: control.Busiest}).Node}
}

// Heal ends all partitions and splits.
func (c *Cluster) Heal() {
	c.t.Helper()
	c.askHost(control.Request{Action: control.Heal})
}

// Latency sets the range of the time that messages take, within 10µs to a minute. The seed of the run picks each
// latency in that range. The default is 500µs to 1ms. A shorter latency makes the run slower.
func (c *Cluster) Latency(minimum, maximum time.Duration) {
	c.t.Helper()
	c.askHost(control.Request{Action: control.Latency, Min: minimum, Max: maximum})
}

func namesOf(nodes []*Node) (names []string) {
	for _, n := range nodes {
		names = append(names, n.name)
	}
	return names
}
