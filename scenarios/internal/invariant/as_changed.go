package invariant

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// asChanged checks jobs whose load a client changes. No two arrivals of a workflow have the same number, whatever their
// workers knew of the changes. Every change that the gate has confirmed is in the job's last status, and none is there
// twice. The result accounts for all arrivals of the changed plan. Scenarios make the last change so early that all
// workers learn of it.
type asChanged struct {
	audit *Audit
	jobs  orderedMap[string, changedJob] // guarded by the audit's lock
}

type changedJob struct {
	confirmed []protocol.WorkflowChange
	numbers   map[numberKey]stats.Stream
}

type numberKey struct {
	workflow string
	number   uint64
}

// WillChange records that a job may be changed from now on.
func (a *Audit) WillChange(job string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.changes.jobs.get(job).numbers = map[numberKey]stats.Stream{}
}

// Changed records the gate's answer to a change.
func (a *Audit) Changed(job string, answer protocol.Changed) {
	a.mu.Lock()
	defer a.mu.Unlock()
	j := a.changes.jobs.get(job)
	j.confirmed = append(j.confirmed, answer.Workflows...)
}

// mayChange reports whether a job's plans may differ from those that were submitted.
func (a *Audit) mayChange(job string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.changes.jobs.find(job) != nil
}

// Taken implements load.NumberTap.
func (t *Tap) Taken(s stats.Stream, number uint64) {
	t.audit.mu.Lock()
	j, key := t.audit.changes.jobs.find(s.Job), numberKey{s.Workflow, number}
	earlier, used := stats.Stream{}, false
	if j != nil {
		earlier, used = j.numbers[key]
		j.numbers[key] = s
	}
	t.audit.mu.Unlock()
	if used {
		t.audit.Run.Observe(check.Observation{Node: t.worker, Event: &numberReused{s, earlier, number}})
	}
}

// numberReused is what a tap passes to the invariant.
type numberReused struct {
	stream, earlier stats.Stream
	number          uint64
}

// AppendText implements core.Event.
func (n *numberReused) AppendText(b []byte) []byte {
	return fmt.Appendf(b, "%v sends arrival %d, which %v has sent", n.stream, n.number, n.earlier)
}

func newAsChanged(a *Audit) *asChanged {
	a.changes.audit = a
	return &a.changes
}

// Name implements check.Invariant.
func (c *asChanged) Name() string { return AsChanged }

// Observe implements check.Invariant.
func (c *asChanged) Observe(o check.Observation) error {
	if n, is := o.Event.(*numberReused); is {
		return fmt.Errorf("%s", n.AppendText(nil))
	}
	return nil
}

// End implements check.Invariant.
func (c *asChanged) End() error {
	for _, w := range c.audit.allWitnesses() {
		books := w.session.Books()
		if j := c.jobs.find(w.session.Job()); j != nil && books.Final != nil {
			if err := j.check(&w.spec, books.Status.Changes, books.Final); err != nil {
				return fmt.Errorf("job %s: %w", w.session.Job(), err)
			}
		}
	}
	return nil
}

func (j *changedJob) check(spec *protocol.JobSpec, stated []protocol.WorkflowChange, r *protocol.JobResult) error {
	for _, c := range j.confirmed {
		if !slices.Contains(stated, c) {
			return fmt.Errorf("the gate has confirmed %+v, and states %+v", c, stated)
		}
	}
	for i, c := range stated {
		if slices.ContainsFunc(stated[:i], func(o protocol.WorkflowChange) bool {
			return o.Key == c.Key && o.Workflow == c.Workflow
		}) {
			return fmt.Errorf("%+v was made twice", c)
		}
	}
	var planned, earlier uint64 // a worker that learns late of a pause may have sent more than is planned in the end
	for _, w := range spec.Workflows {
		w.Plan.Changes = protocol.ChangesOf(stated, w.Name)
		planned, earlier = planned+w.Plan.Arrivals(), earlier+w.Plan.MaxBefore(0, w.Plan.Duration)
	}
	sum := &r.Books.Sum
	if r.State == protocol.JobCompleted &&
		(sum.Planned < planned || sum.Missing+sum.NotRun > 0 || sum.Excess > earlier-planned) {
		return fmt.Errorf("its changed plans have %d arrivals, and its result %d: %d missing, %d not run, %d in excess",
			planned, sum.Planned, sum.Missing, sum.NotRun, sum.Excess)
	}
	return nil
}
