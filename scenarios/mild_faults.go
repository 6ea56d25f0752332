package scenarios

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// mildFault is a fault that costs nothing if it ends in time.
type mildFault struct {
	name       string
	interrupts interruption
	inject     func(lasts time.Duration)
}

func (f mildFault) String() string { return f.name }

// outages is the state of the faults of a mildRun.
type outages struct {
	fill       [2]float64       // of the managers of each datacenter
	partitions int              // that have not ended
	holds      map[sim.Link]int // by straggle
	entries    int              // that the gate has applied
}

func (o *outages) countEntries(noted sim.Observation) {
	if _, is := noted.Event.(fact.Applied); is {
		o.entries++
	}
}

// faults lists what may happen near a drawn worker.
func (m *mildRun) faults(env core.Env, label string) (all []mildFault) {
	dc := check.Draw(m.Run, label+" is in", 0, m.Shape.Datacenters-1)
	gate, manager := cmp.Or(m.audit.Leader().Node, topo.Gate), topo.Manager(dc)
	worker := topo.Worker(dc, check.Draw(m.Run, label+" is near", 0, m.Shape.Workers-1))
	add := func(name string, interrupts interruption, begin, end func()) {
		all = append(all, mildFault{name, interrupts, func(lasts time.Duration) {
			begin()
			m.sleep(env, lasts)
			end()
		}})
	}
	link := func(a, b string, interrupts interruption) {
		l := check.Draw(m.Run, label+" goes "+a+" or "+b, sim.Link{From: a, To: b}, sim.Link{From: b, To: a})
		add("stall "+l.String(), interrupts, func() { m.World.Hold(l) }, func() { m.World.Release(l) })
		add("lose "+l.String(), interrupts, func() { m.World.Hold(l) }, func() {
			m.World.Cut(l.To, l.From)
			m.World.Release(l)
		})
		add("partition "+a+" "+b, interrupts, func() { m.partition([]string{a}, []string{b}) }, m.heal)
	}
	link(gate, manager, gateLink)
	link(gate, topo.Client(0), clientLink)
	link(manager, worker, workerLink|oneWorker)
	g, mgr, w := m.World.Node(gate), m.World.Node(manager), m.World.Node(worker)
	add("pause "+gate, gateLink|clientLink, g.Pause, g.Resume)
	add("pause "+manager, gateLink|workerLink, mgr.Pause, mgr.Resume)
	add("pause "+worker, workerLink|oneWorker, w.Pause, w.Resume)
	add("restart "+manager, gateLink|workerLink, mgr.Crash, mgr.Restart)
	for _, fill := range []float64{1, check.Draw(m.Run, label+" fills", 1, 0.75, 0.9)} {
		add(fmt.Sprint("fill ", manager, " to ", fill), rejection,
			func() { m.fill[dc] = fill }, func() { m.fill[dc] = 0 })
	}
	if m.audit.Shape.Durable() {
		add("restart "+gate, gateLink|clientLink, g.Crash, g.Restart)
		add("shut down "+gate, gateLink|clientLink, g.Stop, g.Restart)
		all = append(all, mildFault{"the ledger fails", gateLink | clientLink, func(lasts time.Duration) {
			m.failLedger(env, lasts)
		}})
	}
	return append(all, mildFault{worker + " returns last", gateLink | workerLink | straggling, func(d time.Duration) {
		m.straggle(sim.Link{From: worker, To: manager}, d)
		m.partition(m.audit.Shape.GateNames(), m.audit.Shape.ManagersOf(topo.Datacenter(dc)))
		m.sleep(env, d)
		m.heal()
	}})
}

// straggle holds a worker's link while its datacenter is silent, and for a second more.
func (m *mildRun) straggle(l sim.Link, silence time.Duration) {
	if silence <= m.audit.Gate.Windows.LiveWithin {
		return
	}
	m.World.Hold(l)
	m.holds[l]++
	m.World.After(silence+time.Second, "release", func() {
		m.holds[l]--
		if m.holds[l] == 0 {
			m.World.Release(l)
		}
	})
}

func (m *mildRun) partition(a, b []string) {
	m.partitions++
	m.World.Partition(a, b)
}

// heal ends the partitions together, because a World cannot end one alone.
func (m *mildRun) heal() {
	m.partitions--
	if m.partitions == 0 {
		m.World.Heal()
	}
}
