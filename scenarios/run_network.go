package scenarios

import (
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// These are the lengths of the outages after faults that are never healed, from which the nodes must recover by
// themselves. The manual has the same figures.
const (
	deadConnection = 7 * time.Second // until the connection is replaced
	newAddress     = 3 * time.Second // until the peers of a host that has returned look up its name
)

// setUpNetwork sets the latency between the managers and the other servers, and whether the gates share a DNS name. A
// Shape says which nodes the cluster has; u.audit checks the run's invariants.
func (u *userRun) setUpNetwork() {
	for _, manager := range allManagers(u.stage.Shape.Datacenters) {
		for _, other := range u.stage.audit.Shape.Servers() {
			u.setLoss(sim.Link{From: manager, To: other}, 0)
		}
	}
	if u.stage.Shape.Gates > 0 && check.Draw(u.stage.Run, "the gates share a name", false, true) {
		u.stage.cluster.GateName = "gates"
		u.stage.World.SetAddresses("gates", append([]string{"dead"}, u.stage.audit.Shape.GateNames()...)...)
	}
}

// setLoss sets the latency and the packet loss of both directions of a link. If the job has large data, it also limits
// the bandwidth of the first worker's links.
func (u *userRun) setLoss(l sim.Link, perMille int) {
	const jitter = time.Millisecond / 2
	config := sim.LinkConfig{Latency: sim.UniformLatency(u.plan.oneWay-jitter, u.plan.oneWay+jitter), Loss: perMille}
	if first := topo.Worker(0, 0); u.plan.has[largeData] && (l.From == first || l.To == first) {
		config.Bandwidth = megabit
	}
	world := u.stage.World
	if err := errors.Join(world.SetLink(l.From, l.To, config), world.SetLink(l.To, l.From, config)); err != nil {
		u.stage.Run.Fatalf("%v", err)
	}
}

// linkFaults returns the faults of each link on the path from a worker to the client.
func linkFaults() (all []faultKind) {
	for _, l := range []struct {
		ends       string
		interrupts interruption
		link       func(*injection) sim.Link
	}{
		{"gate and manager", gateLink, func(i *injection) sim.Link { return i.directed(i.gate, i.manager) }},
		{"client and gate", clientLink | clientPath,
			func(i *injection) sim.Link { return i.directed(topo.Client(0), i.gate) }},
		{"manager and worker", workerLink | oneWorker,
			func(i *injection) sim.Link { return i.directed(i.manager, i.worker) }},
	} {
		add := func(class faultName, what string, inject func(*injection, sim.Link)) {
			all = append(all, faultKind{
				name: faultName(what + " between " + l.ends), class: class, interrupts: l.interrupts,
				inject: func(i *injection) { inject(i, l.link(i)) },
			})
		}
		add(stalls, "a stall", (*injection).holdLink)
		add(stalls, "a stall that ends in a reset", func(i *injection, l sim.Link) {
			i.stage.World.After(i.lasts, "reset", func() { i.stage.World.Cut(l.To, l.From) })
			i.holdLink(l)
		})
		add(drops, "a partition", func(i *injection, l sim.Link) { i.partition(i.stage.World.Partition, l) })
		add(drops, "a one-way partition", func(i *injection, l sim.Link) {
			i.partition(i.stage.World.PartitionOneWay, l)
		})
		add(drops, "10 % loss", func(i *injection, l sim.Link) {
			i.duringFault(func() { i.stage.user.setLoss(l, 100) }, func() { i.stage.user.setLoss(l, 0) })
		})
		add(drops, "a black hole", func(i *injection, l sim.Link) {
			i.leaveDeadConnections(func() { i.stage.World.BlackHole(l.From, l.To) })
		})
	}
	return append(all, faultKind{
		name: "a datacenter is silent, and one worker returns last", class: stalls,
		interrupts: gateLink | workerLink | straggling, inject: (*injection).returnLast,
	})
}

// hostFaults returns the faults in which a node moves to another address, or DNS lookups fail.
func hostFaults() (all []faultKind) {
	gate, manager, _ := pathNodes()
	for _, n := range []pathNode{manager, gate} {
		all = append(all, faultKind{
			name: faultName("the " + n.role + " moves"), class: drops, interrupts: n.interrupts,
			needsLedger: n.role == gate.role,
			inject: func(i *injection) {
				node := i.stage.World.Node(n.name(i))
				i.leaveDeadConnections(func() {
					node.Vanish()
					i.stage.World.After(i.lasts-newAddress, "return", node.Restart)
				})
			},
		})
	}
	return append(all, faultKind{
		name: "the worker finds no name", class: drops, interrupts: workerLink | oneWorker,
		inject: func(i *injection) {
			worker := i.stage.World.Node(i.worker)
			i.duringFault(func() {
				worker.SetLookups(0, true)
				i.stage.World.Cut(i.worker, i.manager)
			}, func() { worker.SetLookups(0, false) })
		},
	})
}

// directed returns the link between two nodes, in the direction that was drawn for the fault.
func (i *injection) directed(from, to string) sim.Link {
	if i.isReversed {
		return sim.Link{From: to, To: from}
	}
	return sim.Link{From: from, To: to}
}

// leaveDeadConnections calls begin, which starts a fault that is never healed. The nodes need deadConnection to recover
// from it, so the fault is skipped if its planned duration is shorter.
func (i *injection) leaveDeadConnections(begin func()) {
	if i.lasts >= deadConnection {
		begin()
	}
}

// partition partitions a link. The network is healed only when the last partition of the run is over, because a World
// cannot end a single partition.
func (i *injection) partition(begin func(from, to []string), l sim.Link) {
	i.stage.user.partitions++
	i.duringFault(func() { begin([]string{l.From}, []string{l.To}) }, func() {
		i.stage.user.partitions--
		if i.stage.user.partitions == 0 {
			i.stage.World.Heal()
		}
	})
}

// returnLast stalls the links from a datacenter's managers to the gates. If the fault is long enough, it also stalls
// the link from one worker to its manager for a second longer, so that worker's statistics arrive last.
func (i *injection) returnLast() {
	if i.lasts > i.stage.audit.Gate.Windows.LiveWithin {
		i.stage.holdFor(i.lasts+time.Second, func() {}, sim.Link{From: i.worker, To: i.manager})
	}
	for _, gate := range i.stage.audit.Shape.GateNames() {
		for _, manager := range i.stage.audit.Shape.ManagersOf(topo.Datacenter(i.near.dc)) {
			i.holdLink(sim.Link{From: manager, To: gate})
		}
	}
}
