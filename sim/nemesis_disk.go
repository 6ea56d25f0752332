package sim

import "time"

// Each function of this file begins one kind of disk fault on a node. It gives the episode a function that ends the
// fault (undo), and a function that counts the operations that the fault has affected. The faults have no effect on a
// node that does not use its disk.

func slowDisk(_ *nemesis, e *episode, node *Node) {
	d := node.Disk()
	before := d.slowed
	d.slow = [strengths]time.Duration{
		time.Millisecond, 10 * time.Millisecond, 100 * time.Millisecond, time.Second,
	}[e.strength]
	e.undo = d.restoreSpeed
	e.affected = func() uint64 { return d.slowed - before }
}

func fullDisk(_ *nemesis, e *episode, node *Node) {
	d := node.Disk()
	before := d.denied
	d.full = true
	e.undo = func() { d.full = false }
	e.affected = func() uint64 { return d.denied - before }
}

func failingDisk(_ *nemesis, e *episode, node *Node) {
	d := node.Disk()
	before := d.failed
	d.failing = [strengths]int{1, 10, 50, 200}[e.strength] // failures per thousand calls
	e.undo = func() { d.failing = 0 }
	e.affected = func() uint64 { return d.failed - before }
}
