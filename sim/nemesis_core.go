package sim

import (
	"fmt"
	"slices"
	"strings"
)

// This file implements FaultCore, the fault that is never healed. Its members are the nodes in Faults.Nodes[FaultCore].
// Some members are lost for good, and the rest, the core, must work without them.

// Core returns the nodes named for FaultCore that have not been lost for good so far: they are neither down
// for good nor cut off for good. The result is final after World.FaultsEnd. If it then has fewer nodes than
// Faults.Core, the cluster need not make progress.
func (w *World) Core() []string {
	var core []string
	for _, n := range w.net.nemeses {
		for _, name := range n.faults.Nodes[FaultCore] {
			if !w.net.lostForGood[name] && !slices.Contains(n.cutOff, name) {
				core = append(core, name)
			}
		}
	}
	return core
}

// drawLost draws the order in which the members are lost, and how many are lost. The strength of an episode is its
// severity, from 0 to strengths-1. At the greatest strength, all members outside the core are lost. At any strength at
// least one is lost, unless the core needs all members.
func (n *nemesis) drawLost(e *episode) bool {
	members := slices.Clone(n.faults.Nodes[FaultCore])
	spare := len(members) - n.faults.Core
	e.losses = (spare*(e.strength+1) + strengths - 1) / strengths
	for where := e.targetDraw; len(members) > 0; {
		at := where % len(members)
		where /= len(members)
		e.order = append(e.order, members[at])
		members = slices.Delete(members, at, at+1)
	}
	e.end = e.begin
	e.target = n.describeLost(e, e.order[:e.losses])
	return e.losses > 0
}

// lost returns the members that are lost now. Members that crashed for good earlier count towards the number of losses.
func (n *nemesis) lost(e *episode) []string {
	gone := func(name string) bool { return n.world.net.lostForGood[name] }
	lostEarlier := len(slices.DeleteFunc(slices.Clone(e.order), func(name string) bool { return !gone(name) }))
	lost := slices.DeleteFunc(slices.Clone(e.order), gone)
	return lost[:max(e.losses-lostEarlier, 0)]
}

// cutsOff reports whether the ith lost member is cut off; otherwise it is down. The drawn number e.side selects the
// pattern: the members are all lost in the same way, or the two ways alternate.
func (e *episode) cutsOff(i int) bool { return (e.side+i*(e.side/2))%2 == 0 }

func (n *nemesis) describeLost(e *episode, lost []string) string {
	var b strings.Builder
	for i, name := range lost {
		how := "is down"
		if e.cutsOff(i) {
			how = "is cut off"
		}
		fmt.Fprintf(&b, "%s %s for good, ", name, how)
	}
	stay := slices.DeleteFunc(slices.Clone(n.faults.Nodes[FaultCore]), func(name string) bool {
		return n.world.net.lostForGood[name] || slices.Contains(lost, name)
	})
	return b.String() + strings.Join(stay, " ") + " stay"
}

// loseMembers removes the members that are not in the core from the cluster.
func (n *nemesis) loseMembers(e *episode) {
	net, lost := n.world.net, n.lost(e)
	e.target = n.describeLost(e, lost)
	var touched uint64
	e.affected = func() uint64 { return touched }
	for i, name := range lost {
		node := n.world.Node(name)
		if node.Up() {
			touched++
		}
		if e.cutsOff(i) {
			n.cutOff = append(n.cutOff, name)
		} else {
			crashForGood(n, e, node)
		}
	}
	cut := slices.Clone(n.cutOff)
	in := func(name string) bool { return slices.Contains(cut, name) }
	net.begin(&effect{covers: func(l Link) bool { return in(l.From) != in(l.To) }, block: true})
}
