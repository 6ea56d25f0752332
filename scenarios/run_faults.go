package scenarios

import (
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

// The kinds of faults that scenarios name.
const (
	workerPartition           faultName = "a partition between manager and worker"
	workerPause               faultName = "the worker pauses"
	gateRestart               faultName = "the gate restarts"
	managerRestart            faultName = "the manager restarts"
	workerRestart             faultName = "the worker restarts"
	stopGate                  faultName = "the gate shuts down"
	stopManager               faultName = "the manager shuts down"
	stopWorker                faultName = "the worker shuts down"
	gateRestartWithOtherClock faultName = "the gate restarts with another clock"
	ledgerFails               faultName = "the ledger fails"
	rejectAll                 faultName = "the manager rejects entries"
	workerSuspended           faultName = "the host of the worker is suspended"
	gateSuspended             faultName = "the host of the gate is suspended"
	workerAndManagerSuspended faultName = "the host of the worker and manager is suspended"

	gateAway       faultName = "no gate can be reached"
	cutLink        faultName = "a connection breaks"
	holdLink       faultName = "a link stalls"
	delayClass     faultName = "messages overtake each other"
	isolateWorker  faultName = "the worker is cut off"
	isolateManager faultName = "the manager is cut off from the gate"
	crashSender    faultName = "the sender crashes"
	crashReceiver  faultName = "the receiver crashes"
	loseMethod     faultName = "all such messages are lost"
	userReturns    faultName = "a client follows the job anew"
	userActs       faultName = "a client acts"
	userCancels    faultName = "a client cancels"
	userChanges    faultName = "a client changes the load"
	userSubmits    faultName = "a client submits a job"
)

// faultKind is a row of the table of faults. It says what the fault interrupts.
//
// A fault is either part of a plan, which is drawn before the run and gives it a fixed time, or it is aimed: a message
// or a function call of the run triggers it.
type faultKind struct {
	name, class faultName // a kind without a class is only ever aimed, and never drawn for a plan
	interrupts  interruption
	inject      func(*injection) // begins the fault, and schedules its end

	needsLedger, needsGates bool
	movesClock              bool // the fault needs fault.clock
	isContinuous            bool // the fault is never intermittent: it ignores fault.pausePoints
}

func (k faultKind) String() string { return string(k.name) }

func (k faultKind) is(name faultName) bool { return k.name == name || k.class == name }

// fault is a fault of a plan.
type fault struct {
	faultKind
	at, lasts   time.Duration
	near        place         // the fault is on the path from this worker to the client
	isReversed  bool          // a fault of one direction of a link affects the direction toward the client
	clock       wrongClock    // for a fault that moves a clock: the node, and by how much
	pausePoints []float64     // for an intermittent fault, the fractions of lasts at which it pauses
	gap         time.Duration // for how long it pauses; 0: until the recovery has begun
}

// resumesDrops reports whether packets are dropped again while nodes reconnect.
func (f fault) resumesDrops() bool {
	return f.class == drops && len(f.pausePoints) > 0 && !f.isContinuous
}

// outage returns what the fault interrupts if it begins at a time.
func (f fault) outage(from time.Duration, shape topo.Shape) interval {
	lasts := f.lasts
	if f.resumesDrops() {
		lasts += seconds(detourMargin) // the extra time that a node then needs to reconnect
	}
	if shape.Gates > 0 && f.interrupts&leadership != 0 {
		lasts = max(lasts, gateFailover)
	}
	interrupts := f.interrupts
	if len(f.pausePoints) > 0 && !f.isContinuous && interrupts&workerLink != 0 {
		interrupts |= oneWorker // While the fault pauses, some workers may get through and others not.
	}
	return interval{invariant.Period{From: from, Until: from + lasts}, f.class, interrupts}
}

// pathNode is a node on the path from a fault's worker to the client, with what is interrupted if the node pauses.
type pathNode struct {
	role       string
	interrupts interruption
	name       func(*injection) string
}

// pathNodes returns the three nodes of the path. Besides links, a pause may interrupt the leading gate (leadership),
// the entries of a single worker (oneWorker), and the load that a worker sends (standstill).
func pathNodes() (gate, manager, worker pathNode) {
	return pathNode{"gate", gateLink | clientLink | leadership, func(i *injection) string { return i.gate }},
		pathNode{"manager", gateLink | workerLink, func(i *injection) string { return i.manager }},
		pathNode{"worker", workerLink | oneWorker | standstill, func(i *injection) string { return i.worker }}
}

// faultKinds returns the table of all faults. In the inject functions, i.begin records that an aimed fault begins, and
// returns the function to call at its end. Its argument is the worker that the fault may take down, or "".
func faultKinds() []faultKind {
	return slices.Concat(linkFaults(), hostFaults(), processFaults(), restartFaults(), aimedOnlyFaults(), []faultKind{{
		name: ledgerFails, class: ledgerFaults, interrupts: ledgerOutage, needsLedger: true,
		inject: func(i *injection) {
			healed := i.begin("")
			i.stage.Host.Workload(topo.Client(0), i.label(), func(env core.Env) {
				i.stage.failLedger(env, i.lasts)
				healed()
			})
		},
	}, {
		name: "the ledger hangs for the leading gate", class: ledgerFaults, interrupts: ledgerOutage, needsGates: true,
		inject: func(i *injection) { i.holdLink(i.directed(i.gate, topo.Ledger)) },
	}, {
		name: rejectAll, class: overload, interrupts: rejection, inject: fillManager(1),
	}, {
		name: "the manager is almost full", class: overload, interrupts: rejection, inject: fillManager(0.9),
	}, {
		name: "the manager batches entries", class: overload, interrupts: rejection, inject: fillManager(0.75),
	}, {
		name: "a clock jumps", class: clockJumps, movesClock: true, isContinuous: true,
		inject: func(i *injection) { i.jump(i.clock.node, i.clock.by) },
	},
		faultsAtCalls("follow", "/loadtest/follow.", clientLink|clientPath),
		faultsAtCalls("rpc", "/core/rpc.", workerLink|gateLink|clientLink|oneWorker),
		faultsAtCalls("ledger", "/core/ledger", gateLink|clientLink|leadership),
	})
}

func faultNamed(name faultName) faultKind {
	kinds := faultKinds()
	return kinds[slices.IndexFunc(kinds, func(k faultKind) bool { return k.name == name })]
}

// aimedOnlyFaults returns the faults that no plan has. They need a triggering message or the client of a generated
// scenario, or history.expected does not know their consequences.
func aimedOnlyFaults() []faultKind {
	acts := func(actions ...action) func(*injection) {
		return func(i *injection) { i.stage.generated.actNow(i.label(), actions...) }
	}
	isolate := func(i *injection, node string) {
		i.stage.stallLinks(node, []string{i.manager}, i.lasts, i.begin(i.worker))
	}
	return []faultKind{
		{name: gateAway, inject: func(i *injection) {
			i.aimer.mayLoseWorker = true
			for _, name := range i.stage.audit.Shape.GateNames() {
				i.stage.restart(name, false, i.lasts, i.begin(""))
			}
		}},
		{name: isolateWorker, inject: func(i *injection) { isolate(i, i.worker) }},
		{name: isolateManager, inject: func(i *injection) { isolate(i, i.gate) }},
		{name: crashSender, inject: func(i *injection) { i.crashPeer(i.aimer.link.From) }},
		{name: crashReceiver, inject: func(i *injection) { i.crashPeer(i.aimer.link.To) }},
		{name: cutLink, inject: func(i *injection) {
			link := i.drawLink()
			i.stage.World.Cut(link.From, link.To)
			i.stage.holdFor(0, i.begin(""), link)
		}},
		{name: holdLink, inject: func(i *injection) { i.holdLink(i.drawLink()) }},
		{name: loseMethod, inject: (*injection).loseMethod}, {name: delayClass, inject: (*injection).delayClass},
		{name: userActs, inject: acts(cancelNow, setRate, pauseLoad)}, {name: userCancels, inject: acts(cancelNow)},
		{name: userChanges, inject: acts(changeNow)}, {name: userSubmits, inject: acts(submitJob)},
	}
}

// processFaults returns the faults that pause processes.
func processFaults() (all []faultKind) {
	gate, manager, worker := pathNodes()
	for _, n := range []pathNode{gate, manager, worker} {
		all = append(all, faultKind{
			name: faultName("the " + n.role + " pauses"), class: pauses, interrupts: n.interrupts,
			inject: func(i *injection) { i.pause(n.name(i)) },
		})
	}
	for _, host := range [][]pathNode{{worker}, {gate}, {manager}, {worker, manager}, {gate, manager}} {
		k, roles := faultKind{class: suspensions, interrupts: oneWorker, isContinuous: true}, host[0].role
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
		}
		all = append(all, k)
	}
	return all
}

// restartFaults returns the faults in which a process ends, and another process takes its place.
func restartFaults() (all []faultKind) {
	gate, manager, worker := pathNodes()
	for _, n := range []pathNode{manager, gate, worker} {
		k := faultKind{class: restarts, interrupts: n.interrupts, needsLedger: n.role == gate.role}
		if n.role == worker.role {
			k.class, k.interrupts = workerLosses, workerLink|oneWorker|workerLoss
		}
		crash, stop := k, k
		crash.name, stop.name = faultName("the "+n.role+" restarts"), faultName("the "+n.role+" shuts down")
		restart := func(i *injection, graceful bool) {
			lost := ""
			if n.role == worker.role {
				lost = i.worker
			}
			i.stage.restart(n.name(i), graceful, i.lasts, i.begin(lost))
		}
		crash.inject = func(i *injection) { restart(i, false) }
		stop.inject = func(i *injection) {
			if node := i.stage.World.Node(n.name(i)); i.aimer == nil { // The length of a planned outage is fixed.
				i.duringFault(node.Stop, node.Restart)
			} else {
				restart(i, true)
			}
		}
		if n.role == manager.role { // A manager that shuts down ends any load that is still running.
			stop.class, stop.interrupts = workerLosses, n.interrupts|workerLoss
		}
		all = append(all, crash, stop)
	}
	return append(all, faultKind{
		name: gateRestartWithOtherClock, class: restarts, interrupts: gate.interrupts,
		needsLedger: true, movesClock: true, isContinuous: true,
		inject: func(i *injection) {
			i.jump(i.gate, i.clock.by)
			i.stage.restart(i.gate, false, i.lasts, i.begin(""))
		},
	})
}

// fillManager returns a fault that makes the managers of a datacenter seem full to a level from 0 to 1, which sets
// their backpressure. If the fault is aimed, all managers reject entries instead.
func fillManager(level float64) func(*injection) {
	return func(i *injection) {
		if g := i.stage.generated; i.aimer != nil {
			i.stage.World.TraceFault(fmt.Sprint("the managers reject entries for ", i.lasts))
			i.duringFault(func() { g.overloads++ }, func() { g.overloads-- })
		} else {
			i.duringFault(func() { i.stage.user.fill[i.near.dc] = level }, func() { i.stage.user.fill[i.near.dc] = 0 })
		}
	}
}

// faultsAtCalls returns a kind of fault that delays or refuses function calls in the package that path selects.
func faultsAtCalls(name, path string, interrupts interruption) faultKind {
	return faultKind{
		name: faultName("calls in " + name + " are late or refused"), class: callFaults, interrupts: interrupts,
		isContinuous: true,
		inject: func(i *injection) {
			delay := max(min(siteDelay, i.lasts/2), time.Millisecond)
			faults := sim.SiteFaults{Only: []string{path}, Until: max(i.lasts-delay, delay), MaxDelay: delay, OneIn: 8}
			if err := i.stage.World.InjectAtSites(faults); err != nil {
				i.stage.Run.Fatalf("%v", err)
			}
		},
	}
}
