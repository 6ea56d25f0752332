package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

// faultName is the name of a kind of fault, or of a class of kinds.
type faultName string

// The classes of faults.
const (
	stalls       faultName = "stalled links"
	drops        faultName = "dropped packets"
	pauses       faultName = "paused processes"
	restarts     faultName = "restarts"
	ledgerFaults faultName = "a failing ledger"
	overload     faultName = "overload"
	suspensions  faultName = "suspended hosts"
	workerLosses faultName = "lost workers"
	clockJumps   faultName = "jumping clocks"
	callFaults   faultName = "late or refused calls"
)

func faultClasses() []faultName {
	return []faultName{
		stalls, drops, pauses, restarts, ledgerFaults, overload, suspensions, workerLosses, clockJumps, callFaults,
	}
}

// The kinds of faults that presets name.
const (
	workerPartition           faultName = "a partition between manager and worker"
	workerPause               faultName = "the worker pauses"
	managerRestart            faultName = "the manager restarts"
	gateRestart               faultName = "the gate restarts"
	gateRestartWithOtherClock faultName = "the gate restarts with another clock"
	ledgerFails               faultName = "the ledger fails"
	workerSuspended           faultName = "the host of the worker is suspended"
	gateSuspended             faultName = "the host of the gate is suspended"
	workerAndManagerSuspended faultName = "the host of the worker and manager is suspended"
)

// faultKind is a row of the table of faults. It says what the fault interrupts, but not what that may cost: see
// history.expected.
type faultKind struct {
	name, class faultName
	interrupts  interruption
	inject      func(*injection) // returns when the fault is over

	needsLedger, needsGates bool
	movesClock              bool // the fault needs fault.clock
	isWhole                 bool // the fault cannot pause and return
}

func (k faultKind) String() string { return string(k.name) }

func (k faultKind) is(name faultName) bool { return k.name == name || k.class == name }

// fault is a fault of a plan.
type fault struct {
	faultKind
	at, lasts  time.Duration
	near       place // the fault is on the path from this worker to the client
	isReversed bool  // a fault of one direction of a link affects the direction toward the client
	clock      wrongClock
	pieces     []float64     // the shares of lasts at which the fault pauses
	gap        time.Duration // for how long it pauses; 0: until the recovery has begun
}

// resumesDrops reports whether packets are dropped again while nodes reconnect.
func (f fault) resumesDrops() bool { return f.class == drops && len(f.pieces) > 0 && !f.isWhole }

// outage returns what the fault interrupts if it begins at a time.
func (f fault) outage(from time.Duration, shape topo.Shape) interval {
	lasts := f.lasts
	if f.resumesDrops() {
		lasts += seconds(detour)
	}
	if shape.Gates > 0 && f.interrupts&leadership != 0 {
		lasts = max(lasts, gateFailover)
	}
	interrupts := f.interrupts
	if len(f.pieces) > 0 && !f.isWhole && interrupts&workerLink != 0 {
		interrupts |= oneWorker // While the fault pauses, some workers may get through and others not.
	}
	return interval{invariant.Period{From: from, Until: from + lasts}, f.class, interrupts}
}

// injection is a fault, or a piece of it, that is being injected.
type injection struct {
	*userRun
	fault
	env                   core.Env
	gate, manager, worker string
}

// lasting calls begin, and end when the fault is over.
func (i *injection) lasting(begin, end func()) {
	begin()
	i.sleep(i.env, i.lasts)
	end()
}

// The nodes on the path of a fault, and what they interrupt if they stand still.
type pathNode struct {
	role       string
	interrupts interruption
	name       func(*injection) string
}

func pathNodes() (gate, manager, worker pathNode) {
	return pathNode{"gate", gateLink | clientLink | leadership, func(i *injection) string { return i.gate }},
		pathNode{"manager", gateLink | workerLink, func(i *injection) string { return i.manager }},
		pathNode{"worker", workerLink | oneWorker | standstill, func(i *injection) string { return i.worker }}
}

func faultKinds() []faultKind {
	return slices.Concat(linkFaults(), hostFaults(), processFaults(), restartFaults(), []faultKind{{
		name: ledgerFails, class: ledgerFaults, interrupts: ledgerOutage, needsLedger: true,
		inject: func(i *injection) { i.failLedger(i.env, i.lasts) },
	}, {
		name: "the ledger hangs for the leading gate", class: ledgerFaults, interrupts: ledgerOutage, needsGates: true,
		inject: func(i *injection) { i.holdLink(i.directed(i.gate, topo.Ledger)) },
	}, {
		name: "the manager rejects entries", class: overload, interrupts: rejection, inject: fillManager(1),
	}, {
		name: "the manager is almost full", class: overload, interrupts: rejection, inject: fillManager(0.9),
	}, {
		name: "the manager batches entries", class: overload, interrupts: rejection, inject: fillManager(0.75),
	}, {
		name: "a clock jumps", class: clockJumps, movesClock: true, isWhole: true,
		inject: func(i *injection) { i.jump(i.clock.node, i.clock.by) },
	},
		faultsAtCalls("follow", "/loadtest/follow.", clientLink|clientPath),
		faultsAtCalls("rpc", "/core/rpc.", workerLink|gateLink|clientLink|oneWorker),
		faultsAtCalls("ledger", "/core/ledger", gateLink|clientLink|leadership),
	})
}

// processFaults returns the faults in which processes stand still.
func processFaults() (all []faultKind) {
	gate, manager, worker := pathNodes()
	for _, n := range []pathNode{gate, manager, worker} {
		all = append(all, faultKind{
			name: faultName("the " + n.role + " pauses"), class: pauses, interrupts: n.interrupts,
			inject: func(i *injection) { i.pause(n.name(i)) },
		})
	}
	for _, host := range [][]pathNode{{worker}, {gate}, {manager}, {worker, manager}, {gate, manager}} {
		k, roles := faultKind{class: suspensions, interrupts: oneWorker, isWhole: true}, host[0].role
		if len(host) > 1 {
			roles += " and " + host[1].role
		}
		k.name = faultName("the host of the " + roles + " is suspended")
		for _, n := range host {
			k.interrupts |= n.interrupts
		}
		k.inject = func(i *injection) {
			for _, n := range host {
				i.suspend(n.name(i))
			}
			i.sleep(i.env, i.lasts)
		}
		all = append(all, k)
	}
	return all
}

// restartFaults returns the faults in which a process ends, and another one takes its place.
func restartFaults() (all []faultKind) {
	gate, manager, worker := pathNodes()
	for _, n := range []pathNode{manager, gate, worker} {
		k := faultKind{class: restarts, interrupts: n.interrupts, needsLedger: n.role == gate.role}
		if n.role == worker.role {
			k.class, k.interrupts = workerLosses, workerLink|oneWorker|workerLoss
		}
		crash, stop := k, k
		crash.name, stop.name = faultName("the "+n.role+" restarts"), faultName("the "+n.role+" shuts down")
		crash.inject = func(i *injection) { i.crashFor(i.env, n.name(i), i.lasts) }
		stop.inject = func(i *injection) {
			node := i.World.Node(n.name(i))
			i.lasting(node.Stop, node.Restart)
		}
		if n.role == manager.role { // A manager that shuts down ends the load that outlasts it.
			stop.class, stop.interrupts = workerLosses, n.interrupts|workerLoss
		}
		all = append(all, crash, stop)
	}
	return append(all, faultKind{
		name: gateRestartWithOtherClock, class: restarts, interrupts: gate.interrupts,
		needsLedger: true, movesClock: true, isWhole: true,
		inject: func(i *injection) {
			i.jump(i.gate, i.clock.by)
			i.crashFor(i.env, i.gate, i.lasts)
		},
	})
}

func fillManager(level float64) func(*injection) {
	return func(i *injection) {
		i.lasting(func() { i.fill[i.near.dc] = level }, func() { i.fill[i.near.dc] = 0 })
	}
}

// faultsAtCalls delays and refuses the calls in a package.
func faultsAtCalls(name, path string, interrupts interruption) faultKind {
	return faultKind{
		name: faultName("calls in " + name + " are late or refused"), class: callFaults, interrupts: interrupts,
		isWhole: true,
		inject: func(i *injection) {
			delay := max(min(siteDelay, i.lasts/2), time.Millisecond)
			faults := sim.SiteFaults{Only: []string{path}, Until: max(i.lasts-delay, delay), MaxDelay: delay, OneIn: 8}
			if err := i.World.InjectAtSites(faults); err != nil {
				i.Run.Fatalf("%v", err)
			}
			i.sleep(i.env, i.lasts)
		},
	}
}

// pause pauses a node. It does not resume a node that another fault has suspended.
func (i *injection) pause(name string) {
	node := i.World.Node(name)
	i.lasting(node.Pause, func() {
		if i.World.Now() >= i.wakesAt[name] {
			node.Resume()
		}
	})
}

func (i *injection) suspend(name string) {
	if node := i.World.Node(name); node.Up() && !node.Paused() {
		i.wakesAt[name] = i.World.Now() + i.lasts
		i.audit.Suspend(name, i.lasts)
	}
}

func (i *injection) jump(node string, by time.Duration) {
	i.history.jumps = append(i.history.jumps, node)
	i.derive()
	i.World.Node(node).JumpWall(by)
}

// inject records a fault's outage, and injects the fault piece by piece.
func (u *userRun) inject(env core.Env, f fault) {
	const poll = 10 * time.Millisecond
	i := &injection{
		userRun: u, fault: f, env: env, gate: cmp.Or(u.audit.Leader().Node, topo.Gate),
		manager: topo.Manager(f.near.dc), worker: topo.Worker(f.near.dc, f.near.worker),
	}
	began := u.World.Now()
	u.World.TraceFault(fmt.Sprintf("%s, for %v, near %s", f.name, f.lasts, i.worker))
	u.recordOutage(f.outage(began, u.plan.shape))
	if f.isWhole {
		f.pieces = nil
	}
	for n, end := range append(slices.Clip(f.pieces), 1) {
		left := func() time.Duration { return max(began+time.Duration(end*float64(f.lasts))-u.World.Now(), 0) }
		if n > 0 {
			u.sleep(env, min(f.gap, left()))
			for before := u.entries; f.gap == 0 && u.entries == before && left() > poll; {
				u.sleep(env, poll)
			}
		}
		i.lasts = left()
		f.inject(i)
	}
}
