package sim

import (
	"slices"
	"strings"
)

// chooseTarget chooses the nodes or links that an episode affects. It derives them from two numbers that were drawn for
// the episode: e.targetDraw selects the nodes, and e.side the direction. It returns false if the episode can affect
// nothing. Each kind of fault has a row in a table, which names one of the target functions below.
func (n *nemesis) chooseTarget(e *episode) bool {
	allowed, named := n.faults.Nodes[e.kind]
	row := e.kind.properties()
	if !named && !row.namedOnly {
		allowed = n.nodes
	}
	if len(allowed) == 0 || e.kind.affectsLinks() && len(n.nodes) < 2 {
		return false
	}
	return row.chooseTarget(n, e, allowed)
}

// targetCore chooses the nodes that FaultCore removes for good, so that a quorum, the core, remains.
func targetCore(n *nemesis, e *episode, _ []string) bool { return n.drawLost(e) }

func targetNode(_ *nemesis, e *episode, allowed []string) bool {
	e.from = allowed[e.targetDraw%len(allowed)]
	e.target = e.from
	return true
}

func targetAll(_ *nemesis, e *episode, allowed []string) bool {
	e.from, e.target = allowed[0], strings.Join(allowed, " ")
	return true
}

func targetPair(n *nemesis, e *episode, allowed []string) bool {
	n.choosePair(e, allowed)
	e.coverPair(true)
	return true
}

// targetConnections chooses the two nodes whose connections the fault breaks.
func targetConnections(n *nemesis, e *episode, allowed []string) bool {
	n.choosePair(e, allowed)
	if e.side%2 == 1 {
		e.from, e.to = e.to, e.from
	}
	e.target = e.from + " – " + e.to
	return true
}

// chooseSet splits the nodes into two sets, and returns one of the sets. If e.targetDraw is 0, it separates the first
// node from the other nodes.
func (n *nemesis) chooseSet(e *episode, allowed []string) (set []string) {
	bits := min(len(allowed), 15)
	subsets := 1<<bits - 1 // without the empty set
	if len(allowed) == len(n.nodes) && bits == len(allowed) {
		subsets-- // without the set of all nodes
	}
	mask := 1 + e.targetDraw%subsets
	for i, name := range allowed {
		if mask>>(i%bits)&1 == 1 {
			set = append(set, name)
		}
	}
	return set
}

// membership returns a function that reports whether a name is among names. It is called for each link.
func membership(names []string) func(name string) bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return func(name string) bool { return set[name] }
}

func targetSet(n *nemesis, e *episode, allowed []string) bool {
	set := n.chooseSet(e, allowed)
	in := membership(set)
	e.target = strings.Join(set, " ") + " | others"
	e.links = func(l Link) bool { return in(l.From) != in(l.To) }
	return true
}

func targetSetOneWay(n *nemesis, e *episode, allowed []string) bool {
	set := n.chooseSet(e, allowed)
	in := membership(set)
	if e.side%2 == 0 {
		e.target = strings.Join(set, " ") + " > others"
		e.links = func(l Link) bool { return in(l.From) && !in(l.To) }
	} else {
		e.target = "others > " + strings.Join(set, " ")
		e.links = func(l Link) bool { return !in(l.From) && in(l.To) }
	}
	return true
}

func (n *nemesis) choosePair(e *episode, allowed []string) {
	e.from = allowed[e.targetDraw%len(allowed)]
	others := slices.DeleteFunc(slices.Clone(n.nodes), func(name string) bool { return name == e.from })
	e.to = others[e.targetDraw/len(allowed)%len(others)]
}

// coverPair makes the episode affect the link from e.from to e.to and, with bothWays, the reverse link.
func (e *episode) coverPair(bothWays bool) {
	there, back := Link{e.from, e.to}, Link{e.to, e.from}
	if bothWays {
		e.target = e.from + " – " + e.to
		e.links = func(l Link) bool { return l == there || l == back }
	} else {
		e.target = there.String()
		e.links = func(l Link) bool { return l == there }
	}
}

// targetLinks chooses one direction, both, all links of a node, or, if every node may be affected, all links.
func targetLinks(n *nemesis, e *episode, allowed []string) bool {
	n.choosePair(e, allowed)
	switch {
	case e.side == 0:
		e.coverPair(false)
	case e.side == 1:
		e.coverPair(true)
	case e.side == 2 || len(allowed) < len(n.nodes):
		name := e.from
		e.target = "all links of " + name
		e.links = func(l Link) bool { return l.From == name || l.To == name }
	default:
		e.target = "all links"
		e.links = func(Link) bool { return true }
	}
	return true
}
