package invariant

import "time"

// suspension is a time in which the monotonic clock of a node has stood still. The node learns of it only from its
// peers, so until then it is behind by that time.
type suspension struct {
	node        string
	from, lasts time.Duration
}

// Suspend suspends a node for d, and lets the invariants allow for its clock.
func (a *Audit) Suspend(node string, d time.Duration) {
	a.suspensions = append(a.suspensions, suspension{node, a.World.Now(), d})
	a.Model.Suspended(node)
	a.World.Node(node).Suspend(d)
}

// suspended returns the total length of the suspensions that began before the given time, on the nodes that isOf
// selects.
func (a *Audit) suspended(isOf func(node string) bool, before time.Duration) (total time.Duration) {
	for _, s := range a.suspensions {
		if isOf(s.node) && s.from <= before {
			total += s.lasts
		}
	}
	return total
}
