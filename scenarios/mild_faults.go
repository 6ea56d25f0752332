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

// mildFault is a fault that does not change a job's result if it ends in time.
type mildFault struct {
	name       string
	interrupts interruption
	inject     func(lasts time.Duration)
	drops      bool // the fault drops packets, so that TCP backs off
}

func (f mildFault) String() string { return f.name }

// outages is the state of the faults of a mildRun.
type outages struct {
	fill       [2]float64       // by datacenter: the backpressure fill that its managers read
	partitions int              // the number of partitions that have not ended
	holds      map[sim.Link]int // the number of active holds of each link
	entries    int              // the number of entries that the gate has applied
}

func (o *outages) countEntries(noted sim.Observation) {
	if _, is := noted.Event.(fact.Applied); is {
		o.entries++
	}
}

// faultList collects the possible faults of one worker, its manager, the gate, and their links.
type faultList struct {
	env                   core.Env
	label                 string
	dc                    int
	gate, manager, worker string
	links                 []mildLink
	all                   []mildFault
}

type mildLink struct {
	sim.Link
	interrupts interruption
}

func (f *faultList) addTimed(name string, interrupts interruption, inject func(lasts time.Duration)) {
	f.all = append(f.all, mildFault{name: name, interrupts: interrupts, inject: inject})
}

func (f *faultList) add(name string, interrupts interruption, begin, end func()) {
	f.addTimed(name, interrupts, func(lasts time.Duration) {
		begin()
		_ = f.env.Sleep(f.env.Context(), lasts)
		end()
	})
}

// listFaults draws a worker, and lists the possible faults on its path to the client.
func (m *mildRun) listFaults(env core.Env, label string) []mildFault {
	f := &faultList{env: env, label: label, dc: check.Draw(m.Run, label+" is in", 0, m.Shape.Datacenters-1)}
	f.gate, f.manager = cmp.Or(m.audit.Leader().Node, topo.Gate), topo.Manager(f.dc)
	f.worker = topo.Worker(f.dc, check.Draw(m.Run, label+" is near", 0, m.Shape.Workers-1))
	link := func(a, b string) sim.Link {
		return check.Draw(m.Run, label+" goes "+a+" or "+b, sim.Link{From: a, To: b}, sim.Link{From: b, To: a})
	}
	f.links = []mildLink{
		{link(f.gate, f.manager), gateLink}, {link(f.gate, topo.Client(0)), clientLink},
		{link(f.manager, f.worker), workerLink | oneWorker},
	}
	m.possible(m, f)
	return f.all
}

// faults adds every kind of mild fault to f.
func (m *mildRun) faults(f *faultList) {
	env, label, dc, gate, manager, worker, add := f.env, f.label, f.dc, f.gate, f.manager, f.worker, f.add
	if check.Draw(m.Run, label+" may drop packets", false, true) {
		m.networkFaults(f)
	}
	for _, l := range f.links {
		add("stall "+l.String(), l.interrupts, func() { m.hold(l.Link) }, func() { m.release(l.Link) })
		add("lose "+l.String(), l.interrupts, func() { m.hold(l.Link) }, func() {
			m.World.Cut(l.To, l.From)
			m.release(l.Link)
		})
	}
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
		f.addTimed("the ledger fails", gateLink|clientLink, func(lasts time.Duration) {
			m.failLedger(env, lasts)
		})
	}
	last := gateLink | workerLink | straggling
	f.addTimed(worker+" returns last", last, func(silence time.Duration) {
		if silence > m.audit.Gate.Windows.LiveWithin {
			m.holdFor(sim.Link{From: worker, To: manager}, silence+time.Second)
		}
		for _, g := range m.audit.Shape.GateNames() {
			for _, mgr := range m.audit.Shape.ManagersOf(topo.Datacenter(dc)) {
				m.holdFor(sim.Link{From: mgr, To: g}, silence)
			}
		}
		m.sleep(env, silence)
	})
}

func (m *mildRun) hold(l sim.Link) {
	m.World.Hold(l)
	m.holds[l]++
}

// release ends one hold of a link. World.Release would end those of other faults, too.
func (m *mildRun) release(l sim.Link) {
	m.holds[l]--
	if m.holds[l] == 0 {
		m.World.Release(l)
	}
}

func (m *mildRun) holdFor(l sim.Link, d time.Duration) {
	m.hold(l)
	m.World.After(d, "release", func() { m.release(l) })
}
