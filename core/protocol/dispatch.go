package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// Dispatch gives a datacenter its share of a workflow. The manager allocates cores, fixes the shards and responds
// with its Split. A repeated request for the same (job, workflow, token) gets the same Split. Nothing runs before
// attempts are opened.
type Dispatch struct {
	Job      string
	Token    uint64        // the gate's fencing token for the job, as in the other messages of this file
	GateBoot uint64        // the gate's boot id, which gates with the same ledger share
	Workflow WorkflowSpec  // its plan is this datacenter's share
	Windows  stats.Config  // with every default filled in
	Deadline time.Duration // time until the job's deadline, when sent
	Manager  uint64        // the incarnation of the manager that is to take the job; others refuse it
	// Clock lets the manager follow the job's clock. It is the time that this clock showed at the gate when a heartbeat
	// of the manager arrived there.
	Clock  jobclock.Reading
	WarmUp time.Duration // the job's warm-up period
	Owner  *stops.Owner  // the job's owner
}

// Fields implements wire.Message.
func (m *Dispatch) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Token)
	c.Uint64(3, &m.GateBoot)
	wire.Nested(c, 4, &m.Workflow)
	wire.Nested(c, 5, &m.Windows)
	c.Duration(6, &m.Deadline)
	c.Uint64(7, &m.Manager)
	wire.Nested(c, 20, &m.Clock)
	c.Duration(21, &m.WarmUp)
	wire.Optional(c, 22, &m.Owner)
}

// Split is a datacenter's fixed division of its share into shards.
type Split struct {
	Shards []Shard
	// Silence is how long a worker may run an attempt without an acknowledged heartbeat. The gate keeps it and returns
	// it in an Adopt, which hands the job to a new manager, so that a manager with another configuration waits as long.
	// 0: the manager's own setting.
	Silence time.Duration
	// Cancelled means that there are no shards, because the job was cancelled.
	Cancelled bool
}

// Fields implements wire.Message.
func (m *Split) Fields(c *wire.Coder) {
	wire.List(c, 1, &m.Shards)
	c.Duration(2, &m.Silence)
	c.Bool(3, &m.Cancelled)
}

// Shard is one part of a split, bound to the worker whose cores were allocated for it.
type Shard struct {
	Shard       uint32
	Cores       uint32
	Plan        load.Plan
	Worker      string
	Incarnation uint64
}

// Fields implements wire.Message.
func (m *Shard) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &m.Shard)
	wire.Enum(c, 2, &m.Cores)
	wire.Nested(c, 3, &m.Plan)
	c.String(4, &m.Worker)
	c.Uint64(5, &m.Incarnation)
}

// Open reports that the gate has opened these attempts: the manager may run them. It is sent again with each change of
// the workflow's plan.
type Open struct {
	Job      string
	Token    uint64
	GateBoot uint64
	Workflow string
	Attempts []Attempt
	Changes  []load.Change  // all changes so far, so a longer list is newer
	Measure  *measured.Rule // which requests count for thresholds; nil if the job keeps no such totals
	Ended    bool           // the job has ended since, so no load may start
	GivenUp  bool           // the gate has given up the workflow, so its load must stop
}

// Fields implements wire.Message.
func (m *Open) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Token)
	c.Uint64(3, &m.GateBoot)
	c.String(4, &m.Workflow)
	wire.List(c, 5, &m.Attempts)
	wire.List(c, 6, &m.Changes)
	wire.Optional(c, 7, &m.Measure)
	c.Bool(8, &m.Ended)
	c.Bool(9, &m.GivenUp)
}

// Attempt is one opened attempt of a shard and the one worker whose entries count for it.
type Attempt struct {
	Shard, Attempt uint32
	Worker         string
	Incarnation    uint64
}

// Fields implements wire.Message.
func (m *Attempt) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &m.Shard)
	wire.Enum(c, 2, &m.Attempt)
	c.String(3, &m.Worker)
	c.Uint64(4, &m.Incarnation)
}

// Run asks a worker to run one attempt. A repeated request for the same stream gets the same response, and the attempt
// applies any new changes that the request's Plan has.
type Run struct {
	Stream      stats.Stream
	Token       uint64
	Incarnation uint64 // incarnation of the worker that the request is meant for
	Engine      string
	Plan        load.Plan
	Target      load.Target
	Cores       uint32
	Windows     stats.Config
	Deadline    time.Duration // time until the job's deadline
	// Elapsed is how much of the shard's plan has elapsed when the attempt starts. The attempt runs the rest of the
	// plan. 0 in a first attempt.
	Elapsed time.Duration
	Stamp   uint64 // the send time of the worker's newest heartbeat that its manager has received
	// Silence is as in Split.
	Silence time.Duration
	Ahead   uint64           // arrivals that earlier attempts may have sent beyond Plan; see load.Assignment
	Clock   jobclock.Reading // as in Dispatch, for a heartbeat of the worker
	WarmUp  time.Duration    // the job's warm-up period
	Measure *measured.Rule   // as in Open
	Owner   *stops.Owner     // the job's owner
	GivenUp bool             // as in Open
}

// Fields implements wire.Message.
func (m *Run) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Stream)
	c.Uint64(2, &m.Token)
	c.Uint64(3, &m.Incarnation)
	c.String(4, &m.Engine)
	wire.Nested(c, 5, &m.Plan)
	wire.Nested(c, 6, &m.Target)
	wire.Enum(c, 7, &m.Cores)
	wire.Nested(c, 8, &m.Windows)
	c.Duration(9, &m.Deadline)
	c.Duration(10, &m.Elapsed)
	c.Uint64(11, &m.Stamp)
	c.Duration(12, &m.Silence)
	c.Uint64(13, &m.Ahead)
	wire.Nested(c, 20, &m.Clock)
	c.Duration(21, &m.WarmUp)
	wire.Optional(c, 22, &m.Measure)
	wire.Optional(c, 23, &m.Owner)
	c.Bool(24, &m.GivenUp)
}

// Running is a worker's response: that it runs the attempt, or has run it, and how that ended.
type Running struct {
	Ended    bool
	State    EndState
	Error    string
	Rest     bool         // a successor may run what is left of the plan
	Provided []load.Value // the values that it has extracted from responses, for later workflows
	Counted  stats.Counts // with Rest: the attempt's total counts
}

// Fields implements wire.Message.
func (m *Running) Fields(c *wire.Coder) {
	c.Bool(1, &m.Ended)
	wire.Enum(c, 2, &m.State)
	c.String(3, &m.Error)
	c.Bool(4, &m.Rest)
	wire.List(c, 5, &m.Provided)
	wire.Nested(c, 6, &m.Counted)
}

// Stop asks a worker to stop the attempts of a job. What they measured is still reported.
type Stop struct {
	Job    string
	Token  uint64
	Reason EndState
}

// Fields implements wire.Message.
func (m *Stop) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Token)
	wire.Enum(c, 3, &m.Reason)
}

// JobEnd notifies a datacenter that a job has ended in State, or will as soon as its load has stopped. The
// datacenter stops the load and frees the cores. Entries that are still buffered are relayed all the same.
type JobEnd struct {
	Job   string
	Token uint64
	State JobState
}

// Fields implements wire.Message.
func (m *JobEnd) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Token)
	wire.Enum(c, 3, &m.State)
}

// Extend extends a job's deadline. It is sent from the gate to managers, and from those to workers.
type Extend struct {
	Job   string
	Token uint64
	Left  time.Duration // until the new deadline, when sent
}

// Fields implements wire.Message.
func (m *Extend) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Token)
	c.Duration(3, &m.Left)
}

// Taken is a response without content: the request was accepted.
type Taken struct{}

// Fields implements wire.Message.
func (m *Taken) Fields(*wire.Coder) {}
