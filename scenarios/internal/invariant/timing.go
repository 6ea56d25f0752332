package invariant

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

// timing is what an invariant about durations needs to know about its World. Over TCP it is empty, and durations
// are not checked.
type timing struct {
	// delayed returns the total time for which a node was paused and its tasks were delayed so far; nil over TCP.
	// A bound on a node's reaction is extended by what is added meanwhile.
	delayed   func(node string) time.Duration
	now       func() time.Duration
	isRunning func(life) bool
	faultsEnd func() time.Duration // when the last fault of the run ends
	writable  func() time.Duration // since when the ledger can be written again, after outages by the script
	slowed    func() bool          // whether links were slow: their last packets arrive long after the last fault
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
				names = gates // leadingGate shows them as one
			}
			for _, name := range names {
				if node := a.World.Node(name); node != nil {
					total += node.Delayed()
				}
			}
			return total
		},
		now: a.World.Now,
		isRunning: func(l life) bool {
			node := a.World.Node(l.node)
			return node != nil && node.Up() && node.Incarnation() == l.incarnation && node.HasTasks()
		},
		faultsEnd: func() time.Duration { return max(a.World.FaultsEnd(), a.Disturbed) },
		writable: func() time.Duration {
			if !a.Model.LedgerFailed() {
				return 0
			}
			return a.Disturbed
		},
		slowed: func() bool {
			return slices.ContainsFunc(a.World.FaultCounts(), func(f sim.FaultCount) bool {
				return f.Kind == sim.FaultSlowLink && f.Injected > 0
			})
		},
	}
}

// life is one incarnation of a node, from boot to crash.
type life struct {
	node        string
	incarnation int
}

// measured reports whether durations can be checked.
func (p timing) measured() bool { return p.delayed != nil }

// stopwatch measures how long a node takes for something, without its delays.
type stopwatch struct {
	at      time.Duration
	delayed time.Duration
}

func (p timing) start(node string, at time.Duration) stopwatch {
	if !p.measured() {
		return stopwatch{}
	}
	return stopwatch{at, p.delayed(node)}
}

// taken returns how long the node has taken at time at.
func (p timing) taken(w stopwatch, node string, at time.Duration) time.Duration {
	return at - w.at - (p.delayed(node) - w.delayed)
}

// noticeDelayAfterCrash is how long a notice takes from the gate through a manager to a worker after the last fault, if
// all faults were crashes: a failed call is retried after at most 2 s, and a worker registers again with its next
// heartbeat.
const noticeDelayAfterCrash = 6 * time.Second

// noticeDelayAfterLoss is the same after a message was lost on a connection that the crash of a machine has left
// half-open: a registration times out after 2 s, and is retried after at most 2 s more.
const noticeDelayAfterLoss = 4 * time.Second

// keepAlive is how long a connection stays half-open: the default of sim.NetworkConfig.
const keepAlive = 5 * time.Second

// drifted returns how long d may take on the slowest steady clock.
func drifted(d time.Duration) time.Duration { return d + d/20 }
