package invariant

import (
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// wholeSnapshots checks that a reader of job statistics never sees a half-finished merge, in which the gate adds
// applied entries to the totals. A job's merges and reads are a history, which porcupine checks at the end. The history
// has the reads that the gate records as facts, and the reads of a client's task (Audit.ReadStatus), which overlap with
// merges.
//
// In a World a fact is recorded in the same step as what it reports. On real nodes other tasks run in between. There a
// merge lasts from its first entry until its fact is recorded, and the gate's own reads are ignored, since they may
// have happened long before they are recorded.
type wholeSnapshots struct {
	audit *Audit
	jobs  orderedMap[string, snapshots]
}

// snapshots is what was merged into one job's statistics, and read from them.
type snapshots struct {
	applied stats.Counts     // the sum of all entries so far
	merged  stats.Counts     // as of the last merge
	merging *check.Operation // on real nodes: set while there are unmerged entries
	history *check.History
}

// The client numbers of the history's operations.
const (
	opMerge = iota
	opRead
	opClientRead
)

// merge sets a job's statistics; read returns them.
type (
	merge struct{ totals stats.Counts }
	read  struct{}
)

func (m merge) String() string { return "merge to " + m.totals.String() }
func (read) String() string    { return "read" }

func newWholeSnapshots(a *Audit) *wholeSnapshots {
	c := &wholeSnapshots{audit: a}
	a.reads = c
	return c
}

// Name implements check.Invariant.
func (c *wholeSnapshots) Name() string { return "whole snapshots" }

// Observe implements check.Invariant.
func (c *wholeSnapshots) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Applied:
		j := c.job(f.Stream.Job)
		j.applied, _ = j.applied.Add(f.Delta)
		if c.audit.World == nil && j.merging == nil {
			j.merging = j.history.Call(opMerge, nil)
		}
	case fact.Merged:
		if j := c.job(f.Job); j.merged != j.applied {
			j.merge()
		}
	case fact.StatusRead:
		if c.audit.World != nil {
			c.job(f.Job).history.Call(opRead, read{}).Return(f.Totals)
		}
	default:
		return errIgnored
	}
	return nil
}

func (j *snapshots) merge() {
	op := j.merging
	if op == nil {
		op = j.history.Call(opMerge, nil)
	}
	j.merged, j.merging = j.applied, nil
	op.Input = merge{j.applied} // known only now
	op.TookEffect()
	op.Return(nil)
}

func (c *wholeSnapshots) job(id string) *snapshots {
	c.audit.mu.Lock() // clients' tasks call this method, too
	defer c.audit.mu.Unlock()
	j := c.jobs.get(id)
	if j.history == nil {
		j.history = c.audit.Run.NewHistory()
	}
	return j
}

// End implements check.Invariant.
func (c *wholeSnapshots) End() error {
	for _, j := range c.jobs.order {
		c.audit.Run.Linearizable(c.Name(), statistics(), j.history, time.Minute)
	}
	return nil
}

// statistics is the model: a register of counts.
func statistics() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return stats.Counts{} },
		Step: func(state, input, output any) (bool, any) {
			if m, ok := input.(merge); ok {
				return true, m.totals
			}
			_, lost := output.(check.NoAnswer)
			return lost || output == state, state
		},
	}
}

// ReadStatus reads a job's status as reader number nth, and records the read in the history.
func (a *Audit) ReadStatus(env core.Env, c *client.Client, nth int, job string) (status protocol.JobStatus, err error) {
	err = a.reads.job(job).history.Record(opClientRead+nth, read{}, func() (any, error) {
		status, err = c.Status(env.Context(), job)
		return status.Totals, err
	})
	return status, err
}
