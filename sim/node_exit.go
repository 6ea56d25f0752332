package sim

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
)

// Exit ends the process of a simulated node, as os.Exit does, and boots the node again after downtime, as a supervisor
// does. Call it from a task of the node, where its main function would exit: after a failed sync, for example. It does
// not return.
//
// The node's simulated operating system keeps running. So the peers notice that their connections are closed, and what
// was not synced stays readable, although a later crash may lose it. If a fault takes the node down during the
// downtime, that fault decides when the node boots.
func Exit(of core.Env, downtime time.Duration) {
	// With -race, hide the simulator's own work from the race detector.
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e, ok := of.(*env)
	if !ok {
		panic("sim: Exit needs the Env of a simulated node; on a real one use os.Exit")
	}
	t, w, node := e.callingTask(), e.world, e.node
	node.exit()
	w.net.after(addTime(w.now, max(downtime, 0))-w.now, func() {
		if node.incarnation == e.incarnation && !w.isHeldDown(node) {
			node.Restart()
		}
	})
	t.abandon()
}

// isHeldDown reports whether a fault keeps a node down now.
func (w *World) isHeldDown(node *Node) bool {
	holds := func(e *episode) bool { return !e.ended && slices.Contains(e.down, node) }
	return w.net.lostForGood[node.name] ||
		slices.ContainsFunc(w.net.nemeses, func(n *nemesis) bool { return slices.ContainsFunc(n.begunEpisodes, holds) })
}
