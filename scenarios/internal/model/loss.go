package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// checkLosses checks what results say about attempts whose workers were lost.
func (m *Model) checkLosses(j *job) error {
	for _, r := range j.results() {
		for i := range r.value.Lost {
			l := &r.value.Lost[i]
			if l.Stream.Datacenter == topo.Rogue {
				continue
			}
			if err := cmp.Or(m.checkLoss(j, l), m.checkBound(j, l), m.checkSuccessor(j, r.value, l)); err != nil {
				return in(fmt.Sprintf("result %d: lost attempt %v", r.value.Revision, l.Stream), err)
			}
		}
	}
	return nil
}

func (m *Model) checkLoss(j *job, l *protocol.LostStream) error {
	if l.At == 0 || l.Why == "" && m.running[l.Stream] != nil {
		return errors.New("it does not say when and why")
	}
	next, end := l.Stream, j.end().value
	next.Attempt++
	if a := m.running[next]; a != nil && a.worker != l.Next {
		return equal("its successor", l.Next, a.worker)
	}
	if end != nil && m.faults.kind == workersCrashed && m.closedAt(l) < j.submitted.began+end.Elapsed &&
		!slices.ContainsFunc(end.Degraded, func(line string) bool { return strings.Contains(line, l.Worker) }) {
		return fmt.Errorf("no status names its worker: %q", end.Degraded)
	}
	a := m.running[l.Stream]
	if a == nil {
		return equal("what it has sent", l.Applied.Sent()+l.Refused.Sent(), 0)
	}
	if m.isCalm() || m.faults.kind == workersCrashed && !m.hasCrashed(a.node, a.began) {
		return errors.New("nothing happened to its worker")
	}
	counted, _ := l.Applied.Add(l.Refused)
	err := cmp.Or(equal("its worker", l.Worker, a.worker), atMost("it", counted, a.tally.Counts))
	if l.Answered {
		return cmp.Or(err, equal("what its worker has reported", seen(counted), seen(a.tally.Counts)),
			equal("what is unknown after that", l.AtMost, 0))
	}
	return err
}

// firstBoot is by when all nodes have booted; faults come later.
const firstBoot = 400 * time.Millisecond

// hasCrashed reports whether the process of a node that ran at some time has ended.
func (m *Model) hasCrashed(node string, at time.Duration) bool {
	return m.faults.down[node] || m.bootedIn(node, at, never)
}

// closedAt returns when an attempt was closed, by its job's clock.
func (m *Model) closedAt(l *protocol.LostStream) time.Duration {
	return stats.Time(l.At).Sub(m.faults.epoch)
}

// checkBound requires that the number of unknown requests is no higher than the fault makes it: what the plan has from
// the start of the attempt until its worker has certainly stopped, with a tenth for drift, less what was counted.
func (m *Model) checkBound(j *job, l *protocol.LostStream) error {
	var shard []*attempt
	var earlier uint64 // arrivals before it began
	for _, a := range j.of(l.Stream.Workflow, l.Stream.Datacenter) {
		if a.Stream.Shard == l.Stream.Shard {
			shard = append(shard, a)
		}
		if a.Stream.Shard == l.Stream.Shard && a.Stream.Attempt < l.Stream.Attempt {
			earlier = max(earlier, a.Plan.Before(shortest(a.From))+uint64(len(a.arrivals))*8/9)
		}
	}
	if len(shard) == 0 || shard[0].Plan.Closed || len(j.changes) > 0 || m.faults.wallMoved {
		return nil
	}
	plan, origin := shard[0].Plan, j.submitted.began
	mayRun := m.faults.silence + m.faults.silence/10
	if m.shape.Standbys > 0 {
		mayRun = plan.Duration // under a manager that does not know that it was replaced
	}
	if a := m.running[l.Stream]; m.faults.kind == workersCrashed {
		origin, _ = span(shard)
		origin = m.before(origin, reaction)
		if a != nil {
			earlier = plan.Before(m.before(a.began, reaction) - shard[0].origin())
		}
		if a != nil && !m.bootedIn(a.node, a.began, m.closedAt(l)) {
			mayRun = 0 // it was given up because it had been silent for that long
		}
	}
	elapsed := longest(m.closedAt(l)-origin) + mayRun
	due := plan.Before(elapsed + elapsed/10 + 1)
	return between("the number of unknown requests", l.AtMost, 0, due-min(due, earlier+l.Applied.Planned()))
}

// before returns the latest time from which d, and the delays of nodes, have passed until a given one.
func (m *Model) before(at, d time.Duration) time.Duration {
	from := at - d
	for from > 0 && m.took(from, at) < d {
		from -= engineStep
	}
	return from
}

// checkSuccessor requires that a worker that never fails runs the rest of a plan, if the job allows that, and soon.
func (m *Model) checkSuccessor(j *job, r *protocol.JobResult, l *protocol.LostStream) error {
	a := m.running[l.Stream]
	if m.faults.kind != workersCrashed || a == nil || j.spec.LostWorkers != protocol.LostRedispatch ||
		r.State != protocol.JobCompleted || len(j.changes) > 0 || a.Plan.Closed {
		return nil
	}
	dc := slices.Index(m.datacenters(), l.Stream.Datacenter)
	spare := false
	for i := range m.shape.Workers {
		spare = spare || !m.hasCrashed(topo.Worker(dc, i), firstBoot)
	}
	next := l.Stream
	next.Attempt++
	mayStart := m.closedAt(l) + m.faults.silence + m.faults.silence/10
	if b := m.running[next]; b != nil && spare && m.took(mayStart, b.began) > reaction {
		return fmt.Errorf("it was closed at +%v, and its successor began at +%v", m.closedAt(l), b.began)
	}
	if n := a.Plan.Arrivals(); spare && l.Next == "" && n > 0 &&
		m.took(mayStart, a.origin()+a.Plan.At(n-1)) > reaction {
		return fmt.Errorf("it was closed at +%v, and nobody ran the rest of its plan", m.closedAt(l))
	}
	return nil
}
