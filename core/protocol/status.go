package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// StatusRequest asks for the current status of a job.
type StatusRequest struct {
	Job      string
	Incident bool // asks for the job's incident.Record, without waiting for the ledger
	Interim  bool // with Incident: asks for running totals (measured.Interim), even from a standby gate
}

// Fields implements wire.Message.
func (m *StatusRequest) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Bool(2, &m.Incident)
	c.Bool(3, &m.Interim)
}

// JobStatus is a consistent snapshot of a job. The gate merges workers' statistics in batches, and a snapshot never has
// only a part of a batch.
type JobStatus struct {
	Job       string
	State     JobState
	Message   string       // the reason for the state; may be empty
	Totals    stats.Counts // all entries that the gate has counted, in a window or not
	Version   uint64       // the number of merges in the snapshot
	Degraded  []string     // what is lost so far, in plain text: "dc-a/w2 lost at 14:02:10 ..."
	Elapsed   time.Duration
	Planned   uint64 // arrivals of the whole plan; 0: not known, as in a closed model
	Level     backpressure.Level
	Place     uint32 // position in the queue, 1 is next; 0: it does not wait
	Workflows []WorkflowStatus
	Context   uint64        // version of the values that the job's workflows have provided to later workflows
	Deadline  time.Duration // how long the load may run, with the extensions granted so far
	Causes    stats.Causes  // how the arrivals in Totals ended, the most frequent cause first
	Waited    time.Duration // the part of Elapsed in which the job waited in the queue: it does not count for Deadline
	MaxWait   time.Duration // how long the job may wait in the queue in total
	Criteria  string        // the criteria of the JobSpec; only in the response to a StatusRequest
	// Requests counts the single requests of Totals, without their times. It is set only if some arrivals are
	// iterations, each of which sends several requests. See InRequests.
	Requests *stats.Requests
	// PlannedRequests is how many requests the iterations of the plan send if all succeed; 0: not known.
	PlannedRequests uint64
	Changes         []WorkflowChange // changes of the load, in order; Planned includes them
	Incident        *incident.Record // if a StatusRequest asks for it; in a push, if it has changed

	// Only in the response to a StatusRequest for the incident record.
	Measured      *measured.Totals // as in JobResult
	LedgerFailing time.Duration    // for how long the gate has been unable to write its ledger; 0: it can

	// Only in the response to a StatusRequest for interim totals.
	Interim  []measured.Interim
	StandsBy string // why the gate does not lead; the response then has nothing but Interim
}

// InRequests returns the counts of a job's requests so far, their causes, and how many were planned, or 0 if that is
// not known.
func (m *JobStatus) InRequests() (stats.Counts, stats.Causes, uint64) {
	if m.Requests == nil {
		return m.Totals, m.Causes, m.Planned
	}
	return m.Requests.Counts, m.Requests.Causes, m.PlannedRequests
}

// Fields implements wire.Message.
func (m *JobStatus) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	wire.Enum(c, 2, &m.State)
	c.String(3, &m.Message)
	wire.Nested(c, 4, &m.Totals)
	c.Uint64(5, &m.Version)
	c.Strings(6, &m.Degraded)
	c.Duration(7, &m.Elapsed)
	c.Uint64(8, &m.Planned)
	wire.Enum(c, 9, &m.Level)
	wire.Enum(c, 10, &m.Place)
	wire.List(c, 11, &m.Workflows)
	c.Uint64(12, &m.Context)
	c.Duration(13, &m.Deadline)
	wire.List(c, 14, (*[]stats.Cause)(&m.Causes))
	c.Duration(15, &m.Waited)
	c.Duration(16, &m.MaxWait)
	wire.Optional(c, 17, &m.Requests)
	c.Uint64(18, &m.PlannedRequests)
	c.String(20, &m.Criteria)
	wire.List(c, 21, &m.Changes)
	wire.Optional(c, 22, &m.Incident)
	wire.Optional(c, 23, &m.Measured)
	c.Duration(24, &m.LedgerFailing)
	wire.List(c, 25, &m.Interim)
	c.String(26, &m.StandsBy)
}

// WorkflowStatus is the status of one workflow of a job.
type WorkflowStatus struct {
	Name    string
	State   WorkflowState
	Message string // the reason for the state; may be empty
}

// Fields implements wire.Message.
func (m *WorkflowStatus) Fields(c *wire.Coder) {
	c.String(1, &m.Name)
	wire.Enum(c, 2, &m.State)
	c.String(3, &m.Message)
}
