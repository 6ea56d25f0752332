package invariant

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// timing is what an invariant about durations needs to know about its World. It is empty if the scenario runs over real
// TCP, and durations are then not checked.
type timing struct {
	// delayed returns the total time for which a node was paused and its tasks were delayed so far; nil over TCP. A
	// time limit for a node is extended by the amount by which this total grows while the limit runs.
	delayed    func(node string) time.Duration
	now        func() time.Duration
	isRunning  func(life) bool
	faultsEnd  func() time.Duration // when the last fault of the run ends
	settleTime func() time.Duration // the time that the cluster may take to recover; see Audit.SettleTime
}

// timing returns the Audit's timing.
func (a *Audit) timing() timing {
	if a.World == nil {
		return timing{}
	}
	gates := a.Shape.GateNames()
	return timing{
		delayed: func(name string) (total time.Duration) {
			names := []string{name}
			if name == topo.Gate {
				names = gates // the invariants treat all gates as one node
			}
			for _, name := range names {
				if node := a.World.Node(name); node != nil {
					total += node.Delayed()
				}
			}
			return total
		},
		now: a.World.Now, settleTime: a.SettleTime,
		isRunning: func(l life) bool { return a.nodeOf(l) != nil },
		faultsEnd: func() time.Duration { return max(a.World.FaultsEnd(), a.Disturbed) },
	}
}

// life is one incarnation of a node, from boot to crash.
type life struct {
	node        string
	incarnation int
}

// canMeasure reports whether durations can be checked.
func (p timing) canMeasure() bool { return p.delayed != nil }

// stopwatch measures how long a node takes for something, without its delays.
type stopwatch struct {
	at      time.Duration
	delayed time.Duration
}

func (p timing) startStopwatch(node string, at time.Duration) stopwatch {
	if !p.canMeasure() {
		return stopwatch{}
	}
	return stopwatch{at, p.delayed(node)}
}

// netElapsed returns the time from the start of the stopwatch until at, without the node's delays in between.
func (p timing) netElapsed(w stopwatch, node string, at time.Duration) time.Duration {
	return at - w.at - (p.delayed(node) - w.delayed)
}

// withClockDrift returns how long d may take on the slowest monotonic clock.
func withClockDrift(d time.Duration) time.Duration { return d + d/20 }

// allDelays returns the total time for which all nodes were paused and their tasks were delayed so far.
func (a *Audit) allDelays() (total time.Duration) {
	for _, node := range a.World.Nodes() {
		total += node.Delayed()
	}
	return total
}

// anyRuns reports whether one of some nodes has a process.
func (a *Audit) anyRuns(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		node := a.World.Node(name)
		return node != nil && node.Up() && node.HasTasks()
	})
}
