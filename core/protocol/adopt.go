package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// Adopt gives a job to a manager that does not know it, because the previous manager of the datacenter died or left. It
// holds what the gate knows about the datacenter's part of the job. A manager that knows the job has already adopted
// it.
type Adopt struct {
	Job      string
	Token    uint64 // the gate's fencing token for the job
	GateBoot uint64 // the gate's boot id
	Windows  stats.Config
	Deadline time.Duration // time until the job's deadline, when sent
	Shares   []AdoptedShare
	More     bool // further shares of the job follow in another message, because they do not fit in one
	// Manager is the incarnation of the manager that is to take the job. Any other incarnation refuses the message: it
	// was delayed on its way, and the gate's state has changed since.
	Manager uint64
	// Ended means that the job has ended, or is about to: nothing is started for it.
	Ended  bool
	Clock  jobclock.Reading // a reading of the job's clock, which the gate keeps
	WarmUp time.Duration    // the job's warm-up period
	Owner  *stops.Owner     // the job's owner
}

// Fields implements wire.Message.
func (m *Adopt) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Token)
	c.Uint64(3, &m.GateBoot)
	wire.Nested(c, 4, &m.Windows)
	c.Duration(5, &m.Deadline)
	wire.List(c, 6, &m.Shares)
	c.Bool(7, &m.More)
	c.Uint64(8, &m.Manager)
	c.Bool(9, &m.Ended)
	wire.Nested(c, 20, &m.Clock)
	c.Duration(21, &m.WarmUp)
	wire.Optional(c, 22, &m.Owner)
}

// AdoptedShare is a datacenter's share of one workflow, already split into shards.
type AdoptedShare struct {
	Workflow WorkflowSpec // its plan is the datacenter's share
	Split    Split
	Attempts []AdoptedAttempt // the current attempt of every shard; empty until attempts are opened
	Measure  *measured.Rule   // which requests count for thresholds; set once attempts are opened
	GivenUp  bool             // the gate has given up the workflow, so its load must stop
}

// Fields implements wire.Message.
func (m *AdoptedShare) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Workflow)
	wire.Nested(c, 2, &m.Split)
	wire.List(c, 3, &m.Attempts)
	wire.Optional(c, 4, &m.Measure)
	c.Bool(5, &m.GivenUp)
}

// AdoptedAttempt is a shard's current attempt as the gate knows it.
type AdoptedAttempt struct {
	Attempt Attempt
	Elapsed time.Duration // how much of the plan had elapsed when the message was sent; 0 in a first attempt
	Final   bool          // the gate has applied the attempt's final entry
	Closed  bool          // the attempt was closed before its final entry
	Next    bool          // the attempt is closed, and a successor may run the rest of the plan
	Left    time.Duration // if Next is set, the time until nothing remains of the plan
	Cores   uint32        // cores allocated on its worker; 0 in a first attempt, which has its shard's cores
	Ahead   uint64        // arrivals that earlier attempts may have sent beyond the plan; see load.Assignment
	Done    string        // the iterations that each user has started on earlier workers; see load.Plan
}

// Fields implements wire.Message.
func (m *AdoptedAttempt) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Attempt)
	c.Duration(2, &m.Elapsed)
	c.Bool(3, &m.Final)
	c.Bool(4, &m.Closed)
	c.Bool(5, &m.Next)
	c.Duration(6, &m.Left)
	wire.Enum(c, 7, &m.Cores)
	c.Uint64(8, &m.Ahead)
	c.String(9, &m.Done)
}
