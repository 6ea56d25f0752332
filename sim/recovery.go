package sim

import "slices"

// AfterWorkload calls f once, outside the nodes, when all workload tasks have ended without a failure. If f starts
// another workload task, the run continues. Use it with EndFaults to check that a system recovers. Until f is called,
// the run is the same as without f. Several functions are called in order, each when the workload that the previous
// function started has ended.
func (w *World) AfterWorkload(f func()) { w.afterWorkload = append(w.afterWorkload, f) }

// EndFaults ends the episodes of Inject early, and drops the episodes that have not begun. It also ends the faults of
// InjectAtSites and every partition, hold of a link and pause, repairs DNS lookups, and removes the rules of AddRule.
//
// What the faults have done remains: delayed packets and tasks are still late, half-open connections stay so until
// their nodes notice, and clocks that have jumped keep their time. A node that has crashed for good, or by Node.Crash,
// stays down until Node.Restart.
func (w *World) EndFaults() {
	for _, n := range w.net.nemeses {
		for _, e := range n.episodes {
			e.begin, e.end = min(e.begin, w.now), min(e.end, w.now)
			n.end(e)
		}
	}
	if w.injector != nil { // it injects the faults of InjectAtSites
		w.injector.Until = 0
	}
	w.net.rules = nil
	w.Heal()
	for _, e := range slices.Clone(w.net.effects) {
		if e.hold {
			w.Release(e.held)
		}
	}
	for _, node := range w.nodes {
		node.resolver = resolver{}
		if node.paused {
			node.Resume()
		}
	}
}
