package sim

// applyToLinks begins a fault on the links that episode e covers. onLinks returns the fault's effect, such as blocking
// or delaying packets, for the episode's strength.
func (n *nemesis) applyToLinks(e *episode, onLinks func(strength int) *effect) {
	net := n.world.net
	disturbance := onLinks(e.strength)
	disturbance.covers = e.links
	net.begin(disturbance)
	e.undo = func() { net.end(disturbance) }
	e.affected = func() uint64 { return disturbance.affected }
}

// applyToConnections calls onConnection for the sending end of each open connection from node e.from to node e.to.
func (n *nemesis) applyToConnections(e *episode, onConnection func(*conn)) {
	sides := n.world.net.connections(Link{e.from, e.to})
	for _, side := range sides {
		onConnection(side)
	}
	e.affected = func() uint64 { return uint64(len(sides)) }
}
