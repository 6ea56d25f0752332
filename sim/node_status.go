package sim

import (
	"slices"
	"time"
)

// This file is for invariants about a node's state and reaction times. They are checked between steps.

// Tasks returns the sorted names of the node's tasks; nil if the node is down.
func (n *Node) Tasks() []string {
	if n.env == nil {
		return nil
	}
	names := make([]string, len(n.env.tasks))
	for i, t := range n.env.tasks {
		names[i] = t.name
	}
	slices.Sort(names)
	return names
}

// HasTasks reports whether the node has tasks, without allocating a list.
func (n *Node) HasTasks() bool { return n.env != nil && len(n.env.tasks) > 0 }

// Delayed returns how long the node was paused since the run began, plus the total time for which the simulator has
// delayed its tasks. A bound on the node's own reactions has to be longer by this amount. It never decreases.
func (n *Node) Delayed() time.Duration {
	total := n.delayed
	if n.paused {
		total += n.world.now - n.pausedSince
	}
	for _, since := range n.delays {
		total += n.world.now - since
	}
	return total
}

// RememberCauses makes Cause work for the newest events of the trace: for at least limit of them.
func (w *World) RememberCauses(limit int) { w.trace.RememberCauses(limit) }

// Cause returns the ID of the trace's event that caused the event with this ID, and the lane of the event itself, which
// names the task or node in which it happened. A step is caused by what woke its task; other events are caused by the
// step in which they happen. The results are 0 and "" if the event is not remembered.
func (w *World) Cause(id uint64) (cause uint64, lane string) { return w.trace.Cause(id) }

// FaultsEnd returns when the last episode drawn by a nemesis ends, measured from the start of the run; 0 without any.
// An episode of FaultStop lasts until its node has shut down: while that outlasts the last episode, the result is the
// current time. Faults at single lines of code (see SiteFaults) count too, once they have begun.
func (w *World) FaultsEnd() (end time.Duration) {
	if w.injector != nil {
		end = w.injector.end
	}
	for _, n := range w.net.nemeses {
		for _, e := range n.episodes {
			end = max(end, e.end)
			if e.stopping != nil && e.stopping.node.env == e.stopping {
				end = max(end, w.now)
			}
		}
	}
	return end
}
