package scenarios

import (
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// These are the lengths of the outages after faults that are never healed, from which the nodes must recover by
// themselves. The manual has the same figures.
const (
	deadConnection = 7 * time.Second // until the connection is replaced
	newAddress     = 3 * time.Second // until the peers of a host that has returned look up its name
)

// drawNetwork draws how far managers are from the gates and from their workers, and whether the gates share a name.
func (m *mildRun) drawNetwork() {
	const ms = time.Millisecond
	oneWay := check.Draw(m.Run, "the round trip", 2*ms, 2*ms, 60*ms, 300*ms) / 2
	m.link.Latency = sim.UniformLatency(oneWay-ms/2, oneWay+ms/2)
	for _, manager := range allManagers(m.Shape.Datacenters) {
		for _, other := range m.audit.Shape.Servers() {
			m.setLoss(sim.Link{From: manager, To: other}, 0)
		}
	}
	if m.Shape.Gates > 0 && check.Draw(m.Run, "the gates share a name", false, true) {
		m.cluster.GateName = "gates"
		m.World.SetAddresses("gates", append([]string{"dead"}, m.audit.Shape.GateNames()...)...)
	}
}

// setLoss configures both directions of a link.
func (m *mildRun) setLoss(l sim.Link, perMille int) {
	config := sim.LinkConfig{Latency: m.link.Latency, Loss: perMille}
	if err := errors.Join(m.World.SetLink(l.From, l.To, config), m.World.SetLink(l.To, l.From, config)); err != nil {
		m.Run.Fatalf("%v", err)
	}
}

// networkFaults adds the faults that drop packets silently. These faults come first in the list.
func (m *mildRun) networkFaults(f *faultList) {
	for _, l := range f.links {
		drop := func(partition func(from, to []string)) func() {
			return func() {
				m.partitions++
				partition([]string{l.From}, []string{l.To})
			}
		}
		f.add("partition "+l.String(), l.interrupts, drop(m.World.Partition), m.heal)
		f.add("drop "+l.String(), l.interrupts, drop(m.World.PartitionOneWay), m.heal)
		f.add("10 % loss "+l.String(), l.interrupts, func() { m.setLoss(l.Link, 100) }, func() { m.setLoss(l.Link, 0) })
		f.addLasting("black hole "+l.String(), l.interrupts, func(time.Duration) { m.World.BlackHole(l.From, l.To) })
	}
	for i := range f.all {
		f.all[i].drops = true
	}
	vanish := func(name string, interrupts interruption) {
		f.addLasting(name+" moves", interrupts, func(lasts time.Duration) {
			m.World.Node(name).Vanish()
			m.World.After(lasts-newAddress, "return", m.World.Node(name).Restart)
		})
	}
	vanish(f.manager, gateLink|workerLink)
	if m.audit.Shape.Durable() {
		vanish(f.gate, gateLink|clientLink)
	}
	worker := m.World.Node(f.worker)
	f.add(f.worker+" finds no name", workerLink|oneWorker, func() {
		worker.SetLookups(0, true)
		m.World.Cut(f.worker, f.manager)
	}, func() { worker.SetLookups(0, false) })
}

// addLasting adds a fault that leaves dead connections. The fault is skipped if it is to last less than deadConnection.
func (f *faultList) addLasting(name string, interrupts interruption, begin func(lasts time.Duration)) {
	f.addTimed(name, interrupts, func(lasts time.Duration) {
		if lasts >= deadConnection {
			begin(lasts)
		}
		_ = f.env.Sleep(f.env.Context(), lasts)
	})
}

// heal ends the partitions together, because a World cannot end one alone.
func (m *mildRun) heal() {
	m.partitions--
	if m.partitions == 0 {
		m.World.Heal()
	}
}
