package nodes

import (
	"slices"
	"time"
)

// faultLimit bounds the number of servers that have faults at a time.
type faultLimit struct {
	nodes    int           // 0: no limit
	recovery time.Duration // A node still counts for this long after its fault.
}

// admitFault reports whether the limit allows a fault of the victims that begins now. If so, it counts them as faulty.
func (in *injector) admitFault(lasts time.Duration, victims ...*node) bool {
	if in.limit.nodes == 0 {
		return true
	}
	if !in.withinLimit(victims...) {
		return false
	}
	for _, n := range victims {
		in.countAsFaulty(n, lasts)
	}
	return true
}

// withinLimit reports whether the limit allows the victims to be faulty now, in addition to the nodes that have a
// fault, or are down, paused or shutting down.
func (in *injector) withinLimit(victims ...*node) bool {
	if in.limit.nodes == 0 {
		return true
	}
	faulty := 0
	for _, n := range in.targets() {
		if slices.Contains(victims, n) || n.faultyUntil > in.clock.Now || !n.canShutDown() {
			faulty++
		}
	}
	return faulty <= in.limit.nodes
}

func (in *injector) countAsFaulty(n *node, lasts time.Duration) {
	n.faultyUntil = max(n.faultyUntil, in.clock.Now+int64(lasts+in.limit.recovery))
}

// admitPartition reports whether a partition fits the limit. Only one of its sides has to count as faulty, because the
// remaining nodes still reach each other.
func (in *injector) admitPartition(lasts time.Duration, side, others []string) bool {
	return in.admitFault(lasts, in.roster.allNamed(side)...) ||
		len(others) > 0 && in.admitFault(lasts, in.roster.allNamed(others)...)
}
