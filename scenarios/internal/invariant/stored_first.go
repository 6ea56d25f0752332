package invariant

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// storedFirst checks that a gate stores each decision in its ledger before another node learns of it: a job, a push, an
// applied entry, an attempt, a cancellation or a leader. A crash would undo an unstored decision, and this check finds
// the mistake even in a run without a crash. Nothing is checked over TCP, where a fact is noted some time after the
// event that it reports.
type storedFirst struct {
	audit   *Audit
	unsaved orderedMap[keptKey, unsavedDecisions] // by gate process and job
	stored  map[decision]bool                     // false while it is only in the memory of a gate
}

// decision is something that a gate has decided about a job, or about one of its streams.
type decision struct {
	what   string
	stream stats.Stream
	number uint64 // the number of a push or an entry; 0 for other decisions
}

// unsavedDecisions are the decisions of one job at one process of a gate.
type unsavedDecisions struct {
	job     string
	all     []decision
	writing int // number of decisions in the checkpoint that is being written
	commits int // number of the job's confirmed commits when that write began
}

// ofJob returns a decision about a job as a whole.
func ofJob(what, job string, number uint64) decision {
	return decision{what, stats.Stream{Job: job}, number}
}

// Name implements check.Invariant.
func (c *storedFirst) Name() string { return StoredFirst }

// Observe implements check.Invariant.
func (c *storedFirst) Observe(o check.Observation) error {
	if c.audit.World == nil || !c.audit.Shape.Durable() {
		return errIgnored
	}
	by := life{o.Node, o.Incarnation}
	if f, is := o.Event.(fact.Saved); is && c.lacksCommit(c.unsaved.get(keptKey{by, f.Job})) {
		return fmt.Errorf("%s takes checkpoint %d of job %s as written, and its ledger has confirmed no commit of it",
			o.Node, f.Number, f.Job)
	}
	c.observeGate(by, o)
	switch f := o.Event.(type) {
	case fact.Followed: // A client has opened a session for the job.
		return c.checkStored(o.Node, ofJob("the acceptance", f.Job, 0))
	case fact.PushIn: // A push has reached a client.
		return c.checkStored(o.Node, ofJob("a push", f.Job, f.Number))
	case fact.LoadAccepted:
		return c.checkStored(o.Node, decision{"the opening", f.Stream, 0})
	case fact.CancelAnswered:
		if f.Accepted && !c.stored[ofJob("the end", f.Job, 0)] { // A job without a client may have cancelled itself.
			return c.checkStored(o.Node, ofJob("the cancellation", f.Job, 0))
		}
	case fact.Leads:
		if stored := c.audit.Model.StoredTerm(f.Datacenter); f.Term > stored {
			return fmt.Errorf("%s is confirmed as the leader of term %d, and the ledger has term %d",
				o.Node, f.Term, stored)
		}
	}
	return nil
}

// observeGate records the decisions and the checkpoints of a gate. by is the gate's process, from boot to crash.
func (c *storedFirst) observeGate(by life, o check.Observation) {
	switch f := o.Event.(type) {
	case fact.Planned:
		c.decide(by, ofJob("the acceptance", f.Job, 0))
	case fact.Pushed:
		c.decide(by, ofJob("a push", f.Job, f.Number))
	case fact.Opened:
		c.decide(by, decision{"the opening", f.Stream, 0})
	case fact.State:
		if f.To.Terminal() {
			c.decide(by, ofJob("the end", f.Job, 0))
		}
	case fact.Applied:
		c.decide(by, decision{"an entry", f.Stream, f.N})
	case fact.CancelTaken:
		c.decide(by, ofJob("the cancellation", f.Job, 0))
	case fact.Stored: // The gate begins to write a checkpoint.
		u := c.unsaved.get(keptKey{by, f.Job})
		u.writing, u.commits = len(u.all), c.audit.Model.Checkpoints(f.Job)
	case fact.Saved: // The checkpoint is durable.
		c.save(c.unsaved.get(keptKey{by, f.Job}))
	case fact.Restored: // an earlier gate's last write may have been stored without a confirmation
		for _, u := range c.unsaved.order {
			if u.job == f.Job {
				c.save(u)
			}
		}
	}
}

// lacksCommit reports whether the checkpoint that is being written has a new push or entry, but the ledger has seen no
// commit of the job since the write began. Other decisions may change no record, and so need no commit.
func (c *storedFirst) lacksCommit(u *unsavedDecisions) bool {
	return slices.ContainsFunc(u.all[:u.writing], func(d decision) bool { return d.number > 0 }) &&
		c.audit.Model.Checkpoints(u.job) == u.commits
}

func (c *storedFirst) decide(by life, d decision) {
	if !c.stored[d] {
		u := c.unsaved.get(keptKey{by, d.stream.Job})
		u.job, u.all, c.stored[d] = d.stream.Job, append(u.all, d), false
	}
}

// save marks the decisions in the checkpoint that was being written as stored.
func (c *storedFirst) save(u *unsavedDecisions) {
	for _, d := range u.all[:u.writing] {
		c.stored[d] = true
	}
	u.all, u.writing = u.all[u.writing:], 0
}

// checkStored returns an error if a node learns of a decision that is still only in the memory of a gate.
func (c *storedFirst) checkStored(node string, d decision) error {
	if isStored, isKnown := c.stored[d]; isStored || !isKnown {
		return nil
	}
	of := "job " + d.stream.Job
	if d.stream.Workflow != "" {
		of = d.stream.String()
	}
	if d.number > 0 {
		of += fmt.Sprintf(", number %d,", d.number)
	}
	return fmt.Errorf("%s learns of %s of %s before the ledger has it", node, d.what, of)
}

// checkMarkStored checks an acknowledgement of entries. A job whose end is stored may expire before its next
// checkpoint. Its late entries are then acknowledged when the job is removed, without being stored.
func (c *storedFirst) checkMarkStored(worker string, stream stats.Stream, entry uint64) error {
	if c.stored[ofJob("the end", stream.Job, 0)] {
		return nil
	}
	return c.checkStored(worker, decision{"an entry", stream, entry})
}

func (c *storedFirst) checkFrame(e sim.Exchange, f *frame) error {
	if e.Received || len(c.stored) == 0 || string(f.method) != protocol.MethodGateMarks {
		return nil
	}
	for _, m := range bodyOf[protocol.Marks](f).Marks {
		if err := c.checkMarkStored(m.Worker, m.Stream, m.Durable); err != nil {
			return err
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *storedFirst) End() error { return nil }
