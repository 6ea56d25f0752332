package nodes

import (
	"cmp"
	"slices"
	"time"
)

// roster lists the nodes of a cluster, and records whether its test has ended.
type roster struct {
	test        *node            // the first node, which runs the test itself
	nodes       []*node          // in the order in which they were added
	byAddress   map[uint64]*node // includes the previous addresses of nodes that a fault has moved to a new address
	names       nameService
	finished    bool // whether the test has ended; its process may still run
	hidesGuests bool // whether reports leave out the traffic of guests, which then get no delays
}

// named returns the node with a name, or nil.
func (r *roster) named(name string) *node {
	for _, n := range r.nodes {
		if n.Name == name && !n.isTest() {
			return n
		}
	}
	return nil
}

func (r *roster) allNamed(names []string) []*node {
	var nodes []*node
	for _, name := range names {
		if n := r.named(name); n != nil {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// servers returns the nodes that run until the test ends.
func (r *roster) servers() []*node {
	return slices.DeleteFunc(slices.Clone(r.nodes), func(n *node) bool { return !n.isServer() })
}

// isServer reports whether the node has a program that is not expected to end by itself.
func (n *node) isServer() bool { return n.hasProgram() && !n.program.Ends }

// firstDue returns the two earliest of the times at which the nodes next have something to do.
func (r *roster) firstDue() (first, second int64) {
	first, second = never, never
	for _, n := range r.nodes {
		due := n.due()
		first, second = min(first, due), min(second, max(first, due))
	}
	return first, second
}

func namesOf(nodes []*node) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return names
}

// traffic is a decaying count of network frames, which halves each second.
type traffic struct {
	weight uint64
	second int64 // the second of virtual time at which weight was last updated
}

func (t traffic) at(now int64) uint64 { return t.weight >> max(now/int64(time.Second)-t.second, 0) }

func (t *traffic) add(now int64) {
	const frameWeight = 1 << 16
	t.weight, t.second = t.at(now)+frameWeight, now/int64(time.Second)
}

// busiest returns the server that has exchanged the most frames with other servers lately, which is usually their
// leader. In a tie it returns the first.
func busiest(servers []*node, now int64) *node {
	return slices.MaxFunc(servers, func(a, b *node) int { return cmp.Compare(a.traffic.at(now), b.traffic.at(now)) })
}
