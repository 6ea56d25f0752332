package model

import (
	"cmp"
	"fmt"
	"math"

	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/worker"
)

// GateView is what a gate shows its operator.
type GateView struct {
	NotReady error
	Jobs     []JobView
	// Datacenters may let other tasks run, so it is called after Jobs is recorded.
	Datacenters func() (all []DatacenterView, standsBy string)
}

// Ready implements Shown.
func (g GateView) Ready() error { return g.NotReady }

// JobView is a job in a GateView.
type JobView struct {
	Status    *protocol.JobStatus
	Totals    stats.Counts // of all its workflows
	HasEnded  bool         // it is among the jobs that have ended
	EndedLike uint64       // the number of jobs that have ended in its state
}

// DatacenterView is a datacenter in a GateView.
type DatacenterView struct {
	Name        string
	Cores, Free uint32
	Leaving     bool
}

// Shown is what Monitor looks at: a GateView, a manager or a worker.
type Shown interface{ Ready() error }

// Monitor compares what a node shows its operator, in metrics and on its page, with what has happened. It is for a
// cluster without faults. A task of that node must call it.
func (m *Model) Monitor(node string, r Shown) {
	var err, unregistered error // unregistered counts only after the managers have had time to register
	switch r := r.(type) {
	case GateView:
		err, unregistered = cmp.Or(r.Ready(), m.monitorJobs(r, node)), m.monitorDatacenters(r)
	case *manager.Manager:
		all, free := r.Cores()
		unregistered = r.Ready()
		err = cmp.Or(equal("the number of its cores", all, m.cores()),
			checkRange("the number of its free cores", free, 0, all),
			equal("the number of its live workers", counted(r.Workers(), "live"), uint64(m.shape.Workers)))
	case *worker.Worker:
		err = cmp.Or(r.Ready(), m.monitorRequests(r.Requests(), node))
	}
	if m.faults.now() > registeredBy || len(m.faults.joined) == m.shape.Datacenters {
		err = cmp.Or(err, unregistered)
	}
	// Keep the first error, attributed to the node's present step.
	m.locked(func() { m.violation = cmp.Or(m.violation, m.eventNow(node).blame(wrap("what "+node+" shows", err))) })
}

func counted(counters []role.Counter, name string) (n uint64) {
	for _, c := range counters {
		if c.Name == name {
			n += c.Count.Load()
		}
	}
	return n
}

// monitorJobs checks the jobs of a gate. Their statuses are judged at the end, like the statuses that clients receive.
func (m *Model) monitorJobs(g GateView, node string) error {
	for _, report := range g.Jobs {
		id, totals := report.Status.Job, report.Totals
		var err error
		m.locked(func() {
			j := m.job(id)
			j.reports = append(j.reports,
				clientReceipt[*protocol.JobStatus]{report.Status, m.faults.now(), m.eventNow(node)})
			err = cmp.Or(atMost("it", report.Status.Totals, totals), atMost("it", totals, sum(j.attempts).Counts))
		})
		if report.HasEnded {
			err = cmp.Or(err, checkRange("the number of jobs that ended like it", report.EndedLike, 1, math.MaxUint64))
		}
		if err != nil {
			return wrap("job "+id, err)
		}
	}
	return nil
}

func (m *Model) monitorDatacenters(g GateView) error {
	var names []string
	all, standsBy := g.Datacenters()
	for _, d := range all {
		names = append(names, d.Name)
		if d.Cores != m.cores() || d.Free > d.Cores || d.Leaving {
			return fmt.Errorf("it has the datacenter %+v, which has %d cores and stays", d, m.cores())
		}
	}
	return cmp.Or(sameList("the list of datacenters", names, m.datacenters()), equal("who leads", standsBy, ""))
}

// monitorRequests requires that a worker counts all requests of its attempts that ended a while ago, and no more than
// all that it has sent.
func (m *Model) monitorRequests(counters []role.Counter, node string) error {
	var certain, possible stats.Counts
	m.locked(func() {
		for _, j := range m.jobs {
			for _, a := range j.attempts {
				if a.node != node {
					continue
				}
				possible, _ = possible.Add(a.tally.Counts)
				if a.ended < m.faults.now()-2*maxLag {
					certain, _ = certain.Add(a.tally.Counts)
				}
			}
		}
	})
	return cmp.Or(checkRange("the number of its successes", counted(counters, "ok"), certain.OK, possible.OK),
		checkRange("the number of its failures", counted(counters, "failed"), certain.Failed, possible.Failed))
}
